using Barnabas.Cli.Server;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Tools.Tests.Server;

public sealed class LogLineFormatterTests
{
    private static readonly FakeTimeProvider Time = new(new DateTimeOffset(2026, 1, 31, 8, 15, 0, 250, TimeSpan.Zero));

    /// <summary>The layout of Apache Kafka's config/log4j2.yaml: <c>[%d] %p %m (%c)%n</c>.</summary>
    [Theory]
    [InlineData(LogLevel.Information, "INFO")]
    [InlineData(LogLevel.Warning, "WARN")]
    [InlineData(LogLevel.Error, "ERROR")]
    [InlineData(LogLevel.Critical, "FATAL")]
    public void Line_is_laid_out_as_in_kafkas_log(LogLevel level, string name) =>
        Assert.Equal($"[2026-01-31 08:15:00,250] {name} Broker 1 started (Barnabas.Broker.KafkaBroker)\n", Write(level, null));

    [Fact]
    public void A_time_that_is_not_UTC_has_its_offset()
    {
        var time = new FakeTimeProvider(Time.GetUtcNow());
        time.SetLocalTimeZone(TimeZoneInfo.CreateCustomTimeZone("west", TimeSpan.FromHours(-5), null, null));

        Assert.StartsWith("[2026-01-31 03:15:00,250-05:00] INFO", Write(LogLevel.Information, null, time));
    }

    [Fact]
    public void Exception_follows_its_line()
    {
        string[] lines = Write(LogLevel.Error, new IOException("no space")).Split('\n');
        Assert.Equal(["[2026-01-31 08:15:00,250] ERROR Broker 1 started (Barnabas.Broker.KafkaBroker)", "System.IO.IOException: no space", ""], lines);
    }

    [Fact]
    public void An_exception_cannot_begin_an_entry() =>
        Assert.EndsWith(": a\n\t[2030] INFO \\u001b[8m\\u000d.\n", Write(LogLevel.Error, new IOException("a\n[2030] INFO \e[8m\r.")));

    private static string Write(LogLevel level, Exception? exception, TimeProvider? time = null)
    {
        var text = new StringWriter();
        new LogLineFormatter(time ?? Time).Write(new LogEntry<string>(level, "Barnabas.Broker.KafkaBroker", 7, "Broker 1 started", exception, static (state, _) => state), null, text);
        return text.ToString();
    }
}
