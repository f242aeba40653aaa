using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;

namespace Barnabas.Tools.Tests.Groups;

public sealed class TimeArgumentsTests
{
    private const long Noon = 1_769_860_800_000; // 2026-01-31T12:00:00Z

    [Theory]
    [InlineData("2026-01-31T12:00:00", 0)]
    [InlineData("2026-01-31T12:00", 0)]
    [InlineData("2026-01-31 12:00:00", 0)]
    [InlineData("2026-01-31T12:00:00.000Z", 0)]
    [InlineData("2026-01-31T12:00:00.5", 500)]
    [InlineData("2026-01-31T12:00:00,05Z", 50)]
    [InlineData("2026-01-31T12:00:00.1234567", 123)]
    [InlineData("2026-01-31T12:00:00.123456789Z", 123)]
    [InlineData("2026-01-31 12:00:00 UTC", 0)]
    [InlineData("[2026-01-31 07:00:00,250-05:00]", 250)]
    [InlineData("2026-01-31T13:00:00+01", 0)]
    [InlineData("2026-01-31T13:30:00.250+0130", 250)]
    [InlineData("2026-01-31T06:30:00-05:30", 0)]
    public void A_time_has_any_fraction_and_any_offset(string text, long after) => Assert.Equal(Noon + after, TimeArguments.Instant("--to-datetime", text));

    [Fact]
    public void A_date_without_separators_is_not_a_timestamp() =>
        Assert.Throws<UsageException>(static () => TimeArguments.Past("--since", "202601310500", Noon));

    [Theory]
    [InlineData("2026-02-30T12:00:00")]
    [InlineData("2026-01-31")]
    [InlineData("2026-01-31T12:00.5")]
    [InlineData("31.01.2026 12:00:00")]
    public void What_is_no_time_is_refused(string text) => Assert.Contains(text, Assert.Throws<UsageException>(() => TimeArguments.Instant("--to-datetime", text)).Message);

    [Theory]
    [InlineData("PT1H", 3_600_000)]
    [InlineData("PT-10H", -36_000_000)]
    [InlineData("-PT10H", -36_000_000)]
    [InlineData("P1DT-1H", 82_800_000)]
    [InlineData("pt0.5s", 500)]
    [InlineData("PT-0.5S", -500)]
    [InlineData("P2D", 172_800_000)]
    [InlineData("P1Y", 31_536_000_000)]
    public void A_duration_is_read_as_Java_reads_it(string text, long milliseconds) => Assert.Equal(milliseconds, TimeArguments.Duration("--by-duration", text));

    [Theory]
    [InlineData("1h")]
    [InlineData("P")]
    [InlineData("P1DT")]
    [InlineData("PT99999999999999999999H")]
    public void What_is_no_duration_is_refused(string text) => Assert.Contains(text, Assert.Throws<UsageException>(() => TimeArguments.Duration("--by-duration", text)).Message);
}
