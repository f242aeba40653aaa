using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Tests.Running;

public sealed class UnitsTests
{
    [Theory]
    [InlineData("segment.ms", "5m", "300000")]
    [InlineData("segment.ms", "5M", "5M")]
    [InlineData("retention.ms", "6m", "6m")]
    [InlineData("retention.ms", "1d", "86400000")]
    [InlineData("retention.bytes", "200MB", "200000000")]
    public void A_unit_is_expanded_unless_it_may_mean_months(string key, string value, string expected) =>
        Assert.Equal(expected, Units.Expand(key, value));
}
