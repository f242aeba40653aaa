using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class OffsetResetTests(Shop shop)
{
    [Theory]
    [InlineData("earliest", 0, -200, -180, -150)]
    [InlineData("latest", 0, 0, 20, 50)]
    [InlineData("shift", -190, -190, -180, -150)]
    [InlineData("shift", long.MaxValue, 0, 20, 50)]
    [InlineData("time", Shop.Opening + 598_000, 0, 19, 49)]
    public async Task A_preview_stays_within_the_log(string to, long value, params int[] changes) => Assert.Equal(
        changes, (await shop.Site.CallAsync("POST group/preview?group=billing", new { topic = "shop.orders", to, value })).AsArray().Select(step => (int)step!["change"]!));
}
