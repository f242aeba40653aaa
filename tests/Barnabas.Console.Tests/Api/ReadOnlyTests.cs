using System.Net;
using System.Text.RegularExpressions;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed partial class ReadOnlyTests
{
    [Fact]
    public async Task The_node_refuses_every_route_that_changes_something()
    {
        await using var site = await Site.StartAsync(new() { Configuration = new Dictionary<string, string> { ["barnabas.console.read.only"] = "true" } });
        await site.FillAsync("orders", 1, 3, Shop.Order);
        var changes = Change().Matches(Repository.Read("src/Barnabas.Console/Serving/ApiRoutes.cs"));
        Assert.InRange(changes.Count, 22, int.MaxValue);
        foreach (Match change in changes)
        {
            var refusal = await site.CallAsync($"{change.Groups[1]} {change.Groups[2]}?topic=orders", new { }, HttpStatusCode.Forbidden);
            Assert.Contains("barnabas.console.read.only=true", (string?)refusal["error"]);
        }

        Assert.True((bool)(await site.CallAsync("GET session"))["isReadOnly"]!);
        Assert.Equal(3, (await site.CallAsync("POST records/search?topic=orders", new { }))["records"]!.AsArray().Count);
        Assert.Equal(3, (await site.CallAsync("POST records/latest?topic=orders", new { }))["records"]!.AsArray().Count);

        await site.Http.AskAsync(site.Url, "POST /subjects/orders-value/versions", 200, RegistryCalls.Schema);
        foreach (string call in (string[])["DELETE /subjects/orders-value", "PUT /config", "PUT /mode"])
        {
            var refusal = await site.Http.AskAsync(site.Url, call, 40301);
            Assert.Contains("barnabas.console.read.only=true", (string?)refusal["message"]);
        }
    }

    [GeneratedRegex("""(\w+) /(\S+)" => \S*(Change|Produce|Run|Register)Async""")]
    private static partial Regex Change();
}
