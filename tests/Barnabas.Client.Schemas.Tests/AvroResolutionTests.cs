using Avro;
using Avro.Generic;
using Barnabas.Client.Schemas.AvroRecords;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Shop;
using static Barnabas.Client.Schemas.Tests.TestRegistry;

namespace Barnabas.Client.Schemas.Tests;

public sealed class AvroResolutionTests : IAsyncDisposable
{
    private readonly TestRegistry _registry = new();

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Fact]
    public async Task A_renamed_field_keeps_its_value_and_missing_ones_get_their_defaults()
    {
        var account = await ReadAsAsync<Account>("{'name':'holder','type':'string'}", "06616E6E");

        Assert.Equal(("ann", 0m, DateTime.UnixEpoch, Level.Gold), (account.Owner, (decimal)account.Balance, account.Opened, account.Level));
        Assert.Empty(account.Orders!);
    }

    [Fact]
    public async Task A_recursive_field_that_the_class_lacks_is_skipped() => Assert.Equal(
        "ann", (await ReadAsAsync<Account>("{'name':'parent','type':['null','Account']},{'name':'owner','type':'string'}", "02000262" + "06616E6E")).Owner);

    [Fact]
    public async Task Numbers_keep_the_scale_and_the_unit_of_the_writer()
    {
        var account = await ReadAsAsync<Account>(
            """
            {'name':'balance','type':{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}},
            {'name':'opened','type':{'type':'long','logicalType':'timestamp-millis'}}
            """,
            "0264" + "0A");

        Assert.Equal((1m, DateTime.UnixEpoch.AddMilliseconds(5)), ((decimal)account.Balance, account.Opened));
    }

    [Fact]
    public async Task New_symbols_and_nested_records_are_resolved()
    {
        var account = await ReadAsAsync<Account>(
            """
            {'name':'level','type':{'type':'enum','name':'Level','symbols':['Gold','Iron']}},
            {'name':'orders','type':{'type':'array','items':{'type':'record','name':'Order','fields':[
              {'name':'amount','type':'int'},{'name':'customer','type':'string'}]}}}
            """,
            "02" + "0206026100");

        Assert.Equal(Level.Unknown, account.Level);
        Assert.Equal([new() { Customer = "a", Amount = 3 }], account.Orders!);
    }

    [Fact]
    public async Task A_long_after_a_double_in_a_union_stays_a_long() =>
        Assert.Equal(long.MaxValue, (await ReadAsAsync<GenericRecord>("{'name':'n','type':['double','long']}", "02FEFFFFFFFFFFFFFFFF01"))["n"]);

    [Fact]
    public async Task A_record_that_is_nested_too_deeply_fails_without_exhausting_the_stack() => await Assert.ThrowsAsync<InvalidDataException>(
        () => ReadAsAsync<Account>("{'name':'parent','type':['null','Account']}", string.Concat(Enumerable.Repeat("02", 1_000_000))));

    [Fact]
    public async Task The_latest_version_gets_the_value_of_a_renamed_field()
    {
        await _registry.RegisterAsync("orders-value", RecordOf("{'name':'owner','type':'string','aliases':['holder'],'default':'nobody'}"));
        GenericRecord record = new((RecordSchema)Schema.Parse(RecordOf("{'name':'holder','type':'string'}")));
        record.Add("holder", "ann");

        byte[] bytes = await WriteAsync(Serializers.Avro<GenericRecord>(_registry.Options with { UseLatestVersion = true }), record);

        Assert.Equal("0000000001" + "06616E6E", Convert.ToHexString(bytes));
    }

    [Fact]
    public async Task A_decimal_in_a_fixed_is_written_and_read()
    {
        const string Field = "{'name':'n','type':{'type':'fixed','name':'Money','size':2,'logicalType':'decimal','precision':4,'scale':2}}";
        GenericRecord record = new((RecordSchema)Schema.Parse(RecordOf(Field)));
        record.Add("n", new AvroDecimal(1.25m));

        byte[] bytes = await WriteAsync(Serializers.Avro<GenericRecord>(_registry.Options), record);

        Assert.Equal(new AvroDecimal(1.25m), (await ReadAsync(Deserializers.Avro<GenericRecord>(_registry.Options), bytes))!["n"]);
    }

    [Fact]
    public async Task A_class_with_nested_collections_reads_another_namespace_and_its_own_records()
    {
        byte id = await _registry.RegisterAsync("s", """{"type":"record","name":"db.shop.Ledger","fields":[]}""");
        var deserializer = Deserializers.Avro<Ledger>(_registry.Options);
        Ledger defaults = (await ReadAsync(deserializer, [0, 0, 0, 0, id]))!;
        Ledger again = (await ReadAsync(deserializer, await WriteAsync(Serializers.Avro<Ledger>(_registry.Options), defaults)))!;

        Assert.All([defaults, again], static ledger => Assert.Equal(
            (1, Level.Gold, 1.25m, null), (ledger.Rows![0]["a"], ledger.Cube!["x"]["y"]["z"], (decimal)ledger.Sum, ledger.Note)));
        Assert.Equal("123456789012"u8, ((GenericFixed)again.Terms![0]).Value);
    }

    [Theory]
    [InlineData("{'name':'order-id','type':'int'}", "02")]
    [InlineData("{'name':'a','type':{'type':'enum','name':'E-1','symbols':['1st']}}", "00")]
    [InlineData("{'name':'a','type':{'type':'int','logicalType':'timestamp-millis'}},{'name':'b','type':['null','Account']}", "0200")]
    [InlineData("{'name':'a','type':{'type':'bytes','logicalType':'decimal'}}", "00")]
    [InlineData("{'name':'a','type':{'type':'array','items':'int','logicalType':'set'}}", "00")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}}", "00112233445566778899AABBCCDDEEFF")]
    [InlineData("{'name':'a','type':'F'},{'name':'b','type':{'type':'fixed','name':'F','size':0}}", "")]
    [InlineData("{'name':'a','type':'int','aliases':['last']}", "02")]
    public void A_generic_record_is_read_even_if_the_library_refuses_its_schema(string fields, string hex)
    {
        SchemaSource source = new(SchemaType.Avro, RecordOf(fields + ",{'name':'last','type':'int'}"));
        var read = new AvroReading<GenericRecord>().ReaderOf(new RemoteSchema(source, []), "orders");

        Assert.Equal(7, read([], Convert.FromHexString(hex + "0E"))["last"]);
    }

    private static string RecordOf(string fields) => $"{{'type':'record','name':'Account','namespace':'Shop','fields':[{fields}]}}".Replace('\'', '"');

    private async Task<T> ReadAsAsync<T>(string writersFields, string hex)
    {
        byte id = await _registry.RegisterAsync("s", RecordOf(writersFields));
        return (await ReadAsync(Deserializers.Avro<T>(_registry.Options), [0, 0, 0, 0, id, .. Convert.FromHexString(hex)]))!;
    }
}
