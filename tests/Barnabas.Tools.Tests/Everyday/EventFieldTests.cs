using System.Text;
using System.Text.Json;
using Barnabas.Cli.Server;
using Barnabas.Tools.Producing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary><c>produce</c> takes keys and timestamps from fields. The expected times are those of GNU date.</summary>
public sealed class EventFieldTests : Workstation
{
    private const string Load = "produce orders -p 0 --key-field user.id --timestamp-field time";
    private const string Good = """{"user": {"id": "a"}, "time": 1706702400}""";
    private const long Noon = 1_706_702_400_000;

    protected override Dictionary<string, string> BrokerSettings =>
        new() { ["log.retention.ms"] = "-1", ["barnabas.http.listener"] = $"127.0.0.1:{Ports.Next()}" };

    [Fact]
    public async Task Equal_values_give_equal_keys()
    {
        (string Written, string Key)[] cases =
        [
            ("\"Köln\"", "Köln"), ("\"K\\u00f6ln\"", "Köln"), ("\"\\\"a\\\"\"", "\"a\""), ("\"007\"", "007"), ("\"\"", ""),
            ("42", "42"), ("42.0", "42"), ("4.2e1", "42"), ("-1.50", "-1.5"), ("12345678901234567890123", "12345678901234567890123"),
        ];
        string[] lines = [.. cases.Select(static one => $$"""{"id": 0, "a.b": [0, {"id": {{one.Written}} }]}""")];

        await LinesAsync("produce orders -p 0 -H source:file --key-field \"a.b\"[1].id", string.Join('\n', lines));

        var records = await ReadAsync("orders");
        Assert.Equal(cases.Select(static one => one.Key), records.Select(static one => Text(one.Key)));
        Assert.Equal(lines, records.Select(static one => Text(one.Value)));
        Assert.All(records, static one => Assert.Equal("file", Text(Assert.Single(one.Headers).Value)));
    }

    /// <summary>kafka-python puts alice into partition 3 of 6.</summary>
    [Fact]
    public async Task The_key_chooses_the_partition()
    {
        await Kafka.CreateTopicAsync("six", 6);
        await LinesAsync("produce six --key-field .id", """{"id": "alice"}""");
        Assert.Equal(3, Assert.Single(await ReadAsync("six")).Partition);
    }

    [Fact]
    public async Task Times_are_read_in_each_form()
    {
        (string Written, long Time)[] cases =
        [
            ("\"2024-01-31T12:00:00Z\"", Noon), ("\"2024-01-31 13:00:00.25+01:00\"", Noon + 250),
            ("\"2024-01-31T06:30:00.123999999-0530\"", Noon + 123), ("\"2024-01-31T12:00\"", Noon), ("\"1970-01-01\"", 0),
            ("1706702400", Noon), ("1706702400.25", Noon + 250), ("1.7067024e9", Noon), ("1706702400250", Noon + 250),
            ("\"1706702400250\"", Noon + 250), ("1706702400250999", Noon + 250), ("1706702400250999999", Noon + 250),
        ];

        await LinesAsync(
            "produce orders -p 0 -k a --timestamp-field time --time-zone UTC",
            string.Join('\n', cases.Select(static one => $$"""{"time": {{one.Written}}}""")));

        Assert.Equal(cases.Select(static one => ((string?)"a", one.Time)), (await ReadAsync("orders")).Select(static one => (Text(one.Key), one.Timestamp)));
    }

    /// <summary>The zone has Berlin's rules. Not every system has a database of zones.</summary>
    [Fact]
    public void A_zone_has_summer_time_and_refuses_the_hours_in_which_its_clocks_change()
    {
        var hour = TimeSpan.FromHours(1);
        var summer = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue, DateTime.MaxValue.Date, hour, LastSunday(month: 3, hours: 2), LastSunday(month: 10, hours: 3));
        var time = new EventTime(new EventField("--flag", "t"), TimeZoneInfo.CreateCustomTimeZone("Berlin", hour, "", "", "", [summer]));

        Assert.Equal(Noon, Read("2024-01-31T13:00:00"));
        Assert.Equal(Noon, Read("2024-01-31T12:00:00Z"));
        Assert.Equal(1_722_427_200_000, Read("2024-07-31T14:00:00"));
        Assert.Contains("repeat or skip", Assert.Throws<FormatException>(() => Read("2024-03-31T02:30:00")).Message);
        Assert.Contains("repeat or skip", Assert.Throws<FormatException>(() => Read("2024-10-27T02:30:00")).Message);

        long Read(string text) => time.Of(JsonElement.Parse($$"""{"t": "{{text}}"}"""));

        static TimeZoneInfo.TransitionTime LastSunday(int month, int hours) =>
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(DateTime.MinValue.AddHours(hours), month, 5, DayOfWeek.Sunday);
    }

    [Fact]
    public async Task A_line_without_one_clear_value_is_named_and_ends_the_input()
    {
        const string Key = "its field 'user.id' for --key-field", Time = "its field 'time' for --timestamp-field";
        (string Line, string Cause)[] cases =
        [
            ("""{"user": {"name": "a"}}""", $"{Key} is missing; the object has name."),
            ("""{"User": {"id": "a"}}""", $"{Key} is missing; did you mean User?"),
            ("""{"user.id": "a"}""", $"{Key} is missing; did you mean \"user.id\"?"),
            ("""{"user": [{"id": "a"}]}""", $"{Key} is missing, because [{{\"id\": \"a\"}}] is not an object."),
            ("""{"user": {"id": null}}""", $"{Key} is null."),
            ("""{"user": {"id": "a", "\u0069d": "b"}}""", $"{Key} is ambiguous"),
            ("""{"user": {"id": "a"}, "user": {}}""", $"{Key} is ambiguous"),
            ("""{"user": {"id": true}}""", $"{Key} is true, which is not a string or a number"),
            ("""{"user": {"id": 1.2345678901234568e18}}""", "may have been rounded"),
            ("""{"user": {"id": "\ud800"}}""", "not valid Unicode"),
            ("""{"user": {"id": "a"}""", "not valid JSON"),
            (Good + Good, "not valid JSON"),
            ("""{"user": {"id": "a"}}""", $"{Time} is missing"),
            (At("null"), $"{Time} is null."),
            (At("0"), $"{Time} is 0, which has no clear unit"),
            (At("202401311200"), "no clear unit"),
            (At("\"20240131120000\""), "no clear unit"),
            (At("\"2024-01-31T12:00:00\""), "has no time zone. Add --time-zone"),
            (At("\"01/02/2024\""), "is not a time"),
            (At("\"2024-02-30T12:00:00Z\""), "is not a time"),
            (At("\"\""), "is not a time"),
            (At("\"1969-12-31T23:59:59Z\""), "before 1970"),
            (At("\"2200-01-01T00:00:00Z\""), "further in the future"),
        ];

        foreach (var (line, cause) in cases)
        {
            string error = await ErrorAsync(Load, $"{Good}\n\n{line}\n{Good}");
            Assert.StartsWith("Line 3 cannot be sent", error);
            Assert.Contains(cause, error);
        }

        Assert.Equal(Enumerable.Repeat(Good, cases.Length), await LinesAsync("consume orders --until end"));

        static string At(string time) => Good.Replace("1706702400", time);
    }

    [Theory]
    [InlineData("utf-8", "{0}\n{0}")]
    [InlineData("utf-16", "\n{0}\n \t\n{0}\n\n\n")]
    public async Task Marks_line_ends_and_blank_lines_change_nothing(string encoding, string layout)
    {
        (await RunAsync(Load, SavedOnWindows(layout.Replace("{0}", Good), encoding))).Succeeded();

        var records = await ReadAsync("orders");
        Assert.Equal([("a", Good, Noon), ("a", Good, Noon)], records.Select(static one => (Text(one.Key), Text(one.Value), one.Timestamp)));
    }

    /// <summary>The bytes follow Avro's specification: lengths and numbers are doubled, and a union begins with its branch.</summary>
    [Theory]
    [InlineData("\"string\"", "\"{a\"", new byte[] { 4, (byte)'{', (byte)'a' })]
    [InlineData("\"string\"", "7", new byte[] { 2, (byte)'7' })]
    [InlineData("\"long\"", "7", new byte[] { 14 })]
    [InlineData("[\"string\", \"long\"]", "\"7\"", new byte[] { 0, 2, (byte)'7' })]
    [InlineData("""{"type": "record", "name": "K", "fields": [{"name": "n", "type": "int"}]}""", """{"n": 7}""", new byte[] { 14 })]
    [Slow]
    public async Task Schemas_encode_the_key_and_the_line(string keySchema, string key, byte[] encoded)
    {
        await using var http = HttpService.Begin(Kafka.Broker.Monitor.Configuration, NullLoggerFactory.Instance)!;
        await http.AttachAsync(Kafka.Broker);
        byte[] keyPrefix = await RegisterAsync("orders-key", keySchema, "--type avro");
        byte[] valuePrefix = await RegisterAsync("orders-value", """{"type": "object", "required": ["time"]}""", "--type json");
        string line = $$"""{"user": {"id": {{key}} }, "time": 1706702400}""";

        await LinesAsync(Load, line);

        var record = Assert.Single(await ReadAsync("orders"));
        Assert.Equal([.. keyPrefix, .. encoded], record.Key!);
        Assert.Equal([.. valuePrefix, .. Encoding.UTF8.GetBytes(line.Replace(" ", ""))], record.Value!);
        Assert.Equal(Noon, record.Timestamp);
    }

    [Fact]
    public async Task A_topic_that_would_not_keep_the_times_is_refused()
    {
        await LinesAsync("topics set orders retention=7d --yes");
        Assert.Matches("^Line 1 .*orders keeps 7 days.*or leave out --timestamp-field", await ErrorAsync(Load, Good));
        await LinesAsync($"{Load} --keep-timestamps", Good);
        await LinesAsync("topics set orders message.timestamp.type=LogAppendTime");
        Assert.Contains("would replace the timestamps", await ErrorAsync(Load, Good));

        Assert.Equal(Noon, Assert.Single(await ReadAsync("orders")).Timestamp);
    }

    [Theory]
    [InlineData("--key-field id -k a", "--key-field cannot be used with --key")]
    [InlineData("--timestamp-field t --key-separator :", "--key-separator cannot be used with --timestamp-field")]
    [InlineData("--key-field id --input json", "--key-field cannot be used with --input json")]
    [InlineData("--key-field items[*].id", "several fields")]
    [InlineData("--key-field a..b", "a single dot")]
    [InlineData("--time-zone UTC", "needs --timestamp-field")]
    [InlineData("--keep-timestamps", "needs --timestamp-field or --input json")]
    [InlineData("--timestamp-field t --time-zone Atlantis", "does not know")]
    public async Task Flags_without_a_clear_meaning_are_refused(string flags, string cause) =>
        Assert.Contains(cause, await ErrorAsync($"produce orders {flags}", Good));

    private static string? Text(byte[]? bytes) => bytes is null ? null : Encoding.UTF8.GetString(bytes);
}
