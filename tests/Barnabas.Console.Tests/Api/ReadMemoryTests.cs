using System.Net;
using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class ReadMemoryTests(Shop shop)
{
    [Theory]
    [InlineData("records/search", "searched")]
    [InlineData("records/latest", "searched-for-keys")]
    [InlineData("redrive/preview", "previewed")]
    public async Task A_large_batch_waits_for_the_budget_and_gives_its_memory_back(string route, string topic)
    {
        var cluster = shop.Site.Cluster;
        await cluster.CreateTopicAsync(topic);
        await using var producer = cluster.CreateProducer<string?, byte[]>(new() { CompressionType = CompressionCodec.Gzip, MaxRequestSize = 8 << 20 });
        await producer.SendAsync(new(topic, null, new byte[3 << 20]));
        var budget = cluster.Broker.Memory;
        long waits = budget.Waits;
        Task call;
        using (var others = budget.Open("others", MemoryUse.Responses))
        {
            others.ForceGrow(budget.LimitOf(BudgetPool.Work) - (24 << 20));
            call = shop.Site.CallAsync($"POST {route}?topic={topic}", route == "redrive/preview" ? new { } : (object)new { preview = true });
            await cluster.UntilAsync(_ => Task.FromResult(budget.Waits > waits), "the call waits", TimeSpan.FromMinutes(1));
            Assert.False(call.IsCompleted);
        }

        await call;
        await cluster.UntilAsync(
            _ => Task.FromResult(!budget.Holdings().Exists(static held => held.Use == MemoryUse.Console)), "the memory is free", TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_preview_refuses_more_headers_than_a_search_reads()
    {
        await shop.Site.Cluster.CreateTopicAsync("headed");
        await shop.Site.CallAsync("POST records?topic=headed", new { value = "", headers = Enumerable.Repeat(new { key = "a", value = "" }, 10_001) });
        var refusal = await shop.Site.CallAsync("POST redrive/preview?topic=headed", new { }, HttpStatusCode.BadRequest);
        Assert.Contains("10000 headers", (string?)refusal["error"]);
    }
}
