using System.Text;
using Barnabas.Operations;
using Barnabas.Operations.Decoding;
using Barnabas.Operations.Filters;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Tests.Records;

public sealed class RecordFilterTests
{
    private static readonly Dictionary<string, (string? Key, string? Value, string? Source)> Samples = new()
    {
        ["paid"] =
            ("""{"region":"eu"}""", """{"status":"paid","total":300,"state":"OR","items":[{"sku":"A12"},{"sku":"gift box"}],"a.b":1,"note":null}""", "web"),
        ["open"] = ("k2", """{"status":"open","total":1e40,"items":[{"sku":"B7"},{"sku":"A12"}],"grid":[[1,2],[3,4]],"note":{}}""", "phone"),
        ["log"] = ("k3", "GET /a?x=1&&y not found (404) it's status=late :-)", null),
        ["empty"] = ("", "", ""),
        ["word"] = ("k5", "null", null),
        ["tombstone"] = (null, null, null),
    };

    [Theory]
    [InlineData(".status=paid AND .total>299", "paid")]
    [InlineData(".status=paid && .total>299", "paid")]
    [InlineData(".status=paid&&.total>299", "paid")]
    [InlineData(".status=paid and .total>299", "paid")]
    [InlineData(".status=paid OR .status=open", "paid open")]
    [InlineData(".status='paid'||.status=\"open\"", "paid open")]
    [InlineData(".status=paid or key=k3", "paid log")]
    [InlineData("key=k3 OR .status=open .total<5", "log")]
    [InlineData("(key=k3 OR .status=open) .total>5", "open")]
    [InlineData("(.status=paid)OR(.status='open')", "paid open")]
    [InlineData("( .status=paid )", "paid")]
    [InlineData("(404 or .status=paid)", "paid log")]
    [InlineData("NOT .status=paid", "open tombstone")]
    [InlineData("not(.status=paid or .status=open)", "tombstone")]
    [InlineData("!(.status=paid) !key=k2", "tombstone")]
    [InlineData("NOT (status)", "empty word tombstone")]
    [InlineData("NOT NOT 404", "log")]
    [InlineData(".items[0].sku=A12", "paid")]
    [InlineData(".items[1].sku=A12", "open")]
    [InlineData(".items[2].sku=A12", "")]
    [InlineData(".items[*].sku=A12 .items[].sku='gift box'", "paid")]
    [InlineData(".grid[1][0]=3 .grid=2 NOT .grid[0]=3", "open")]
    [InlineData(".status[0]=paid", "")]
    [InlineData("$.status=paid", "paid")]
    [InlineData("value.status == \"paid\"", "paid")]
    [InlineData(".\"a.b\"=1 $['a.b']=1 .[\"a.b\"]=1", "paid")]
    [InlineData("key.region=eu", "paid")]
    [InlineData(".total>1000", "open")]
    [InlineData("'gift box'", "paid")]
    [InlineData("value IS NULL", "tombstone")]
    [InlineData("value=null", "word tombstone")]
    [InlineData("value=\"null\"", "word")]
    [InlineData("value!=null key is not null", "paid open log empty")]
    [InlineData("value=\"\"", "empty")]
    [InlineData("key=''", "empty")]
    [InlineData(".note IS NULL", "paid tombstone")]
    [InlineData("(.note IS NOT NULL)", "open")]
    [InlineData("header.source IS NULL", "log word tombstone")]
    public void A_filter_finds_exactly_its_records(string filter, string expected) => Assert.Equal(expected, Find(filter, Verdict.Yes));

    [Theory]
    [InlineData("", "paid open log empty word tombstone")]
    [InlineData("not found", "log")]
    [InlineData("key=k3 not found (404)", "log")]
    [InlineData("(404)", "log")]
    [InlineData("(GET)", "")]
    [InlineData(":-)", "log")]
    [InlineData("it's", "log")]
    [InlineData("x=1&&y", "log")]
    [InlineData("status=late", "log")]
    [InlineData("paid or open", "")]
    [InlineData("\"total\":300,", "paid")]
    [InlineData("value:\"total\":300", "paid")]
    [InlineData("\"not found (404)\"", "log")]
    [InlineData("\"AND\"", "")]
    [InlineData(".state=OR", "paid")]
    [InlineData(".state = OR", "paid")]
    [InlineData("key: k3", "log")]
    [InlineData(".note=null", "paid")]
    [InlineData("value!=\"\"", "paid open log word")]
    [InlineData("key!=k2", "paid log empty word tombstone")]
    [InlineData("header.source!=web", "open empty")]
    public void A_filter_of_earlier_releases_keeps_its_meaning(string filter, string expected) => Assert.Equal(expected, Find(filter, Verdict.Yes));

    [Theory]
    [InlineData(".status=paid", "log empty word")]
    [InlineData("NOT .status=paid", "log empty word")]
    [InlineData(".status=paid key=k3", "log")]
    [InlineData(".status=paid OR key=k3", "empty word")]
    [InlineData("paid", "")]
    public void A_record_is_unreadable_only_if_its_fields_decide(string filter, string expected) => Assert.Equal(expected, Find(filter, Verdict.Unknown));

    [Theory]
    [InlineData(".a=1 AND", 6, "must follow AND")]
    [InlineData("OR .a=1", 1, "must come before OR")]
    [InlineData(".a=1 AND OR .b=2", 10, "must come before OR")]
    [InlineData(".a=1 and not found", 10, "in capitals if it is an operator")]
    [InlineData("NOT", 1, "must follow NOT")]
    [InlineData("(.a=1 OR .b=2", 1, "not closed")]
    [InlineData(".a=1 OR .b=2)", 13, "closes nothing")]
    [InlineData(".a=1 AND ()", 11, "must come before )")]
    [InlineData("x .total>=", 3, "A value must follow >=")]
    [InlineData(".a= AND .b=2", 1, "A value must follow =")]
    [InlineData("(.a=) OR b", 2, "A value must follow =")]
    [InlineData(".name='John Doe", 7, "quote is not closed")]
    [InlineData(".items[-1].sku=A", 7, "Brackets hold")]
    [InlineData(".items[0:2]=A", 7, "Brackets hold")]
    [InlineData("$..sku=A", 2, "single dot")]
    [InlineData(".a.*=A", 3, "single dot")]
    [InlineData(".a===1", 3, "no such operator")]
    [InlineData(".a <> 1", 4, "no such operator")]
    [InlineData(".a=~x", 3, "no such operator")]
    [InlineData(".a ~ x", 4, "no such operator")]
    [InlineData(".a in (1, 2)", 4, "no such operator")]
    [InlineData("value.a LIKE 'x%'", 9, "no such operator")]
    [InlineData("((((((((((((((((((.a=1))))))))))))))))))", 18, "at most 16 deep")]
    public void A_filter_that_is_not_understood_is_refused_with_the_place_and_the_reason(string filter, int character, string reason)
    {
        string message = Assert.Throws<OperationException>(() => new RecordFilter(filter)).Message;
        Assert.Contains($"at character {character},", message);
        Assert.Contains(reason, message);
    }

    [Theory]
    [InlineData("a ", 17)]
    [InlineData("(", 1001)]
    public void A_filter_is_bounded(string piece, int times) =>
        Assert.Contains("at most", Assert.Throws<OperationException>(() => new RecordFilter(string.Concat(Enumerable.Repeat(piece, times)))).Message);

    [Theory]
    [InlineData(".name=John Doe", ".name is “John” and contains “Doe”")]
    [InlineData("a OR b NOT value=null", "contains “a” or (contains “b” and not (value is null))")]
    [InlineData("status=paid", "contains “status=paid” (to compare a field, write .status=paid)")]
    public void A_filter_says_how_it_was_understood(string filter, string meaning) => Assert.Equal(meaning, new RecordFilter(filter).Meaning);

    [Fact]
    public void Any_text_is_understood_or_refused()
    {
        string[] pieces =
            ["(", ")", " ", " ", "AND", "or", "NOT", "not", "!", "&&", "||", ".a", "key", "header.", "$", "[", "0", "]", "=", ":", "<", "\"", "'", "x", " is null"];
        var random = new Random(38);
        int understood = 0;
        for (int round = 0; round < 5000; round++)
        {
            string filter = string.Concat(random.GetItems(pieces, random.Next(1, 12)));
            var failure = Xunit.Record.Exception(() => Judge(filter, "k", """{"a":[0]}""", "h"));
            Assert.True(failure is null or OperationException, $"{filter}: {failure}");
            understood += failure is null ? 1 : 0;
        }

        Assert.InRange(understood, 1000, 4900);
    }

    [Theory]
    [InlineData("1e-30", "0", 1)]
    [InlineData("-4.9e-324", "0", -1)]
    [InlineData("-0.0", "0", 0)]
    [InlineData("5", "1e30", -1)]
    [InlineData("1E+40", "10e39", 0)]
    [InlineData("0.0150", "15e-3", 0)]
    [InlineData("100.0", "+0100.", 0)]
    [InlineData("0.5", ".50", 0)]
    [InlineData("-10.5", "-9.75", -1)]
    [InlineData("12.34", "12.3", 1)]
    [InlineData("9", "123456789012345678901234567890", -1)]
    [InlineData("123456789012345678901234567891", "123456789012345678901234567890", 1)]
    public void Numbers_of_any_size_compare_exactly(string field, string operand, int order) => Assert.Equal(
        [order < 0, order == 0, order > 0], "<=>".Select(sign => Judge($".a{sign}{operand}", null, $$"""{"a":{{field}}}""", null) == Verdict.Yes));

    [Theory]
    [InlineData(".day>=2025-01")]
    [InlineData(".day<z")]
    [InlineData(".day:l")]
    [InlineData("key<m")]
    public void Null_has_no_order_and_no_letters(string filter) => Assert.Equal(Verdict.No, Judge(filter, null, """{"day":null}""", null));

    // As Python's json.dumps and System.Text.Json write them.
    [Theory]
    [InlineData("김하늘", """{"name":"\uae40\ud558\ub298"}""")]
    [InlineData("value:Köln", """ [{"city":"K\u00F6ln"}]""")]
    [InlineData("+49", """{"phone":"\u002B49 1"}""")]
    [InlineData("😀!", """{"mood":"\ud83d\ude00!"}""")]
    [InlineData("http://a", """{"url":"http:\/\/a"}""")]
    [InlineData("'say \"hi\"'", "\"say \\u0022hi\\\"\"")]
    [InlineData("C:\\temp", """{"path":"C:\\temp"}""")]
    [InlineData("u00F6", """{"city":"K\u00F6ln"}""")]
    [InlineData("ö\\ud83d\\x\\", "{\"broken\":\"\\u00f6\\ud83d\\x\\")]
    public void Text_is_found_behind_the_escapes_of_JSON(string filter, string json)
    {
        Assert.Equal(Verdict.Yes, Judge(filter, null, json, null));
        Assert.Equal(Verdict.Yes, Judge(filter.Replace("value:", "key:"), json, null, null));
        Assert.Equal(Verdict.Yes, Judge(filter.Replace("value:", "header.source:"), null, null, json));
    }

    [Fact]
    public void An_escaped_backslash_begins_no_escape() => Assert.Equal(Verdict.No, Judge("ö", null, """{"a":"\\u00f6"}""", null));

    [Theory]
    [InlineData("\0\0\0\0\t")]
    [InlineData("\u00010123456789abcdef")]
    [InlineData("\ufeff")]
    [InlineData("\0\0\0\0\t\ufeff")]
    public void JSON_is_read_behind_a_prefix_even_without_a_registry(string prefix) =>
        Assert.Equal(Verdict.Yes, Judge(".total>100 Köln", null, prefix + """{"total":150,"city":"K\u00f6ln"}""", null));

    [Theory]
    [InlineData("key=order", "Unknown")]
    [InlineData("key:order", "Yes")]
    [InlineData("key:other", "No")]
    [InlineData("key=null", "No")]
    public void A_key_whose_schema_is_unknown_can_be_searched_but_not_compared(string filter, string verdict) =>
        Assert.Equal(verdict, $"{Judge(filter, "\0\0\0\0\a\norder", "", null)}");

    [Fact]
    public void A_record_that_does_not_match_costs_no_allocation()
    {
        var filter = new RecordFilter("refund OR key=7 OR header.source=phone OR .items[0].sku=B OR .total>200");
        var view = ViewOf("k", """{"city":"K\u00f6ln","total":150,"items":[{"sku":"A"}]}""", "web");
        filter.Judge(view);

        long before = GC.GetAllocatedBytesForCurrentThread();
        view.MoveTo(view.Record);
        var verdict = filter.Judge(view);

        Assert.Equal((0, Verdict.No), (GC.GetAllocatedBytesForCurrentThread() - before, verdict));
    }

    private static string Find(string filter, Verdict verdict) =>
        string.Join(' ', from sample in Samples where Judge(filter, sample.Value.Key, sample.Value.Value, sample.Value.Source) == verdict select sample.Key);

    private static Verdict Judge(string filter, string? key, string? value, string? source) => new RecordFilter(filter).Judge(ViewOf(key, value, source));

    /// <summary>The batch is not compressed, so the view borrows from the array and not from a pool.</summary>
    private static RecordView ViewOf(string? key, string? value, string? source)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(0, Utf8(key), Utf8(value), source is null ? [] : [new RecordHeader("source", Utf8(source))]);
        using var records = BatchRecords.Open(batch.ToArray(), 1 << 20);
        var view = new RecordView(new(null, "orders", TimeProvider.System, default));
        foreach (ref readonly var record in records)
        {
            view.MoveTo(record);
        }

        return view;
    }

    private static byte[]? Utf8(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
}
