using Barnabas.Schemas.Languages;
using static Barnabas.Schemas.Tests.Languages.SchemaSamples;

namespace Barnabas.Schemas.Tests.Languages.Avro;

public sealed class AvroPayloadTests
{
    private const string Price = "{'type':'bytes','logicalType':'decimal','precision':6,'scale':2}";
    private const string Fortune = "{'type':'bytes','logicalType':'decimal','precision':30,'scale':2}";
    private const string Millis = "{'type':'long','logicalType':'timestamp-millis'}";
    private const string Twins = "[{'type':'record','name':'a.Created','fields':[{'name':'id','type':'int'}]},"
        + "{'type':'record','name':'a.Deleted','fields':[{'name':'id','type':'int'}]}]";
    private const string Nulls = "{'type':'array','items':'null'}";

    [Theory]
    [InlineData("'long'", "8001", "64")]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFF01", "-9223372036854775808")]
    [InlineData("'string'", "06666F6F", "'foo'")]
    [InlineData("'float'", "85EB9F41", "19.99")]
    [InlineData("'float'", "0000C07F", "'NaN'")]
    [InlineData("'double'", "000000000000F0FF", "'-Infinity'")]
    [InlineData("'bytes'", "61FF", "'aÿ'")]
    [InlineData("['null','bytes']", "020461FF", "'aÿ'")]
    [InlineData("{'type':'array','items':'long'}", "04063600", "[3,27]")]
    [InlineData("{'type':'map','values':'boolean'}", "0202610100", "{'a':true}")]
    [InlineData("['null','string']", "00", "null")]
    [InlineData("['null','string']", "020261", "'a'")]
    [InlineData("['string',{'type':'enum','name':'E','symbols':['A','B']}]", "0202", "'B'")]
    [InlineData("['float','double']", "02182D4454FB210940", "3.141592653589793")]
    [InlineData("['int','long']", "028080808010", "2147483648")]
    [InlineData(Twins, "0202", "{'a.Deleted':{'id':1}}")]
    [InlineData("['string',{'type':'map','values':'string'}]", "02020C737472696E67026100", "{'map':{'string':'a'}}")]
    [InlineData("['null',{'type':'record','name':'R','fields':[{'name':'R','type':['null','R']}]}]", "0200", "{'R':{'R':null}}")]
    [InlineData("['null'," + Price + "]", "020407CF", "19.99")]
    [InlineData("{'type':'fixed','name':'D','size':3,'logicalType':'decimal','precision':6,'scale':2}", "FFFFFB", "-0.05")]
    [InlineData("{'type':'int','logicalType':'date'}", "01", "'1969-12-31'")]
    [InlineData("{'type':'int','logicalType':'date'}", "FEFFFFFF0F", "2147483647")]
    [InlineData("{'type':'int','logicalType':'time-millis'}", "D20F", "'00:00:01.001'")]
    [InlineData("{'type':'long','logicalType':'time-micros'}", "01", "-1")]
    [InlineData(Millis, "80F4A7CF8D37", "'2000-01-01T10:00:00.000Z'")]
    [InlineData(Millis, "FFFFFFFFFFFFFFFFFF01", "-9223372036854775808")]
    [InlineData("{'type':'long','logicalType':'timestamp-nanos'}", "FFFFFFFFFFFFFFFFFF01", "'1677-09-21T00:12:43.145224192Z'")]
    [InlineData("{'type':'long','logicalType':'local-timestamp-micros'}", "01", "'1969-12-31T23:59:59.999999'")]
    [InlineData("{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}", "00112233445566778899AABBCCDDEEFF", "'00112233-4455-6677-8899-aabbccddeeff'")]
    [InlineData("{'type':'fixed','name':'D','size':12,'logicalType':'duration'}", "0100000002000000B90B0000", "'P1M2DT3.001S'")]
    public void Decode_gives_readable_JSON_that_encodes_to_the_same_bytes(string type, string hex, string json)
    {
        Assert.Equal(json, Decode(AvroOf(type), Convert.FromHexString(hex)));
        Assert.Equal(hex, Convert.ToHexString(Encode(AvroOf(type), json)));
    }

    [Theory]
    [InlineData("'long'", "9007199254740992", "9007199254740992")]
    [InlineData("'long'", "9007199254740993", "'9007199254740993'")]
    [InlineData("['null','long']", "-9223372036854775808", "'-9223372036854775808'")]
    [InlineData("['string','long']", "1234567890123456789", "{'long':'1234567890123456789'}")]
    [InlineData("['string','long']", "7", "7")]
    [InlineData("['long','bytes']", "{'bytes':'1234567890123456789'}", "'1234567890123456789'")]
    [InlineData(Millis, "9223372036854775807", "'9223372036854775807'")]
    [InlineData(Fortune, "19.99", "19.99")]
    [InlineData(Fortune, "-1234567890123456.78", "'-1234567890123456.78'")]
    [InlineData("['string'," + Fortune + "]", "1234567890123456.78", "{'bytes':'1234567890123456.78'}")]
    public void JSON_for_editing_quotes_what_a_double_would_round(string type, string plain, string quoted)
    {
        byte[] payload = Encode(AvroOf(type), plain);
        Assert.Equal(quoted, Decode(AvroOf(type), payload, isForEditing: true));
        Assert.Equal(payload, Encode(AvroOf(type), quoted));
    }

    [Fact]
    public void Decode_reads_several_blocks_with_and_without_sizes() =>
        Assert.Equal("[1,2,3]", Decode(AvroOf("{'type':'array','items':'int'}"), Convert.FromHexString("03040204" + "0206" + "00")));

    [Theory]
    [InlineData("['null','string']", "{'string':'a'}", "020261")]
    [InlineData("['int','long']", "{'long':1}", "0202")]
    [InlineData("['null',{'type':'map','values':'int'}]", "{'map':1}", "0202066D61700200")]
    [InlineData("['null'," + Price + "]", "{'bytes':'\\u0007\\u00CF'}", "020407CF")]
    [InlineData("['null'," + Price + "]", "1999e-2", "020407CF")]
    [InlineData("'int'", "2.0", "04")]
    [InlineData(Millis, "946720800000", "80F4A7CF8D37")]
    [InlineData(Millis, "'2000-01-01 12:00+02:00'", "80F4A7CF8D37")]
    public void Encode_takes_other_spellings(string type, string json, string hex) => Assert.Equal(hex, Convert.ToHexString(Encode(AvroOf(type), json)));

    [Fact]
    public void Encode_fills_in_defaults()
    {
        ParsedSchema schema = AvroOf(RecordOf(
            $"{{'name':'a','type':['null','string'],'default':'x'}},{{'name':'b','type':{Price},'default':'12'}},"
            + $"{{'name':'c','type':{Twins},'default':{{'id':3}}}}"));

        Assert.Equal("{'a':'x','b':125.94,'c':{'a.Created':{'id':3}}}", Decode(schema, Encode(schema, "{}")));
    }

    [Theory]
    [InlineData("'int'", "{}", "The field a is missing")]
    [InlineData("'int'", "{'a':1,'b':2}", "has no field 'b'")]
    [InlineData("'int'", "{'a':2147483648}", "At a, 2147483648 is not of the type int")]
    [InlineData("'long'", "{'a':1e999999999999}", "is not of the type long")]
    [InlineData("'long'", "{'a':1.5}", "is not of the type long")]
    [InlineData("'float'", "{'a':1e39}", "is not of the type float")]
    [InlineData("'string'", "{'a':'\\ud800'}", "surrogate")]
    [InlineData("'bytes'", "{'a':'€'}", "one character up to")]
    [InlineData("{'type':'array','items':['null','R']}", "{'a':[null,{'a':5}]}", "At a[1].a, 5 is not of the type array")]
    [InlineData("['null',{'type':'enum','name':'E','symbols':['A','B']}]", "{'a':'C'}", "is not one of A, B")]
    [InlineData(Twins, "{'a':{'id':1}}", "fits both a.Created and a.Deleted")]
    [InlineData(Price, "{'a':1.234}", "4 digits before the point and 2 after it")]
    [InlineData(Price, "{'a':12345}", "4 digits before the point")]
    [InlineData(Price, "{'a':'12.50'}", "a number without quotes")]
    [InlineData(Price, "{'a':'n/a'}", "a number without quotes")]
    [InlineData(Price, "{'a':''}", "a number without quotes")]
    [InlineData("['null'," + Price + "]", "{'a':'5\\tEUR'}", "a number without quotes")]
    [InlineData("'long'", "{'a':'9223372036854775808'}", "is not of the type long")]
    [InlineData(Millis, "{'a':'2000-01-01T00:00:00'}", "such as \"1970-01-01T00:00:00.000Z\"")]
    [InlineData(Millis, "{'a':'2000-01-01T00:00:00.0001Z'}", "timestamp-millis")]
    [InlineData("{'type':'int','logicalType':'date'}", "{'a':'2023-02-29'}", "is not a date")]
    [InlineData("'R','default':{}", "{}", "nests deeper")]
    public void Encode_a_value_that_does_not_fit_names_the_field(string type, string json, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidPayloadException>(() => Encode(AvroOf(RecordOf($"{{'name':'a','type':{type}}}")), json)).Message);

    [Theory]
    [InlineData("'int'", "", "needs 1 bytes, and 0 are left")]
    [InlineData("'int'", "0200", "ends after 1 of 2 bytes")]
    [InlineData("'int'", "8080808010", "too large for an int")]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFF7F", "more than 64 bits")]
    [InlineData("'boolean'", "02", "not a boolean")]
    [InlineData("'string'", "FEFFFFFF0F", "needs 2147483647 bytes")]
    [InlineData("'string'", "01", "needs -1 bytes")]
    [InlineData("'string'", "02FF", "not UTF-8")]
    [InlineData("['null','int']", "04", "nothing at index 2")]
    [InlineData(Nulls, "FEFFFFFFFFFFFFFF7F00", "items does not fit")]
    [InlineData(Nulls, "FFFFFFFFFFFFFFFFFF010000", "items does not fit")]
    [InlineData(Nulls, "FEFF07FEFF07FEFF0700", "too large as JSON")]
    [InlineData("'R'", "", "in the field 'a': it nests deeper than 128")]
    public void Decode_a_damaged_payload_is_refused(string type, string hex, string message) => Assert.Contains(
        message, Assert.Throws<InvalidPayloadException>(() => Decode(AvroOf(RecordOf($"{{'name':'a','type':{type}}}")), Convert.FromHexString(hex))).Message);

    [Fact]
    public void A_record_that_doubles_at_each_level_without_taking_a_byte_is_refused()
    {
        ParsedSchema schema = AvroOf("'R60'", ("chain", $"[{Join(61, static n => n == 0
            ? "{'type':'record','name':'R0','fields':[]}"
            : $"{{'type':'record','name':'R{n}','fields':[{Join(2, f => $"{{'name':'f{f}','type':'R{n - 1}','default':{{}}}}")}]}}")}]"));

        Assert.Contains("too large", Assert.Throws<InvalidPayloadException>(() => Decode(schema, [])).Message);
        Assert.Contains("too many steps", Assert.Throws<InvalidPayloadException>(() => Encode(schema, "{}")).Message);
    }
}
