using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Quotas;

/// <summary>Quotas as a client sees them on the wire. The clock stands still, so a delay is exactly what the bytes are worth beyond the window of 10 s.</summary>
[Slow]
public sealed class ClientQuotaTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_producer_above_its_quota_is_answered_at_once_and_then_not_read_from()
    {
        await using var broker = await StartAsync(new ManualTime(), "producer_byte_rate", 1000);
        await using var greedy = await broker.ConnectAsync();
        Task<ProduceResponse> ProduceAsync(int bytes) => EmbeddedBroker.CallAsync(greedy, RecordOf(broker, bytes), 9, "greedy").WaitAsync(Bound);

        Assert.Equal(0, (await ProduceAsync(5000)).ThrottleTimeMs);
        int delayMs = (await ProduceAsync(7000)).ThrottleTimeMs;
        Assert.InRange(delayMs, 2000, 2400);

        Task<ProduceResponse> next = ProduceAsync(1);
        broker.Time.Advance(TimeSpan.FromMilliseconds(delayMs - 1));
        for (int other = 0; other < 20; other++)
        {
            Assert.Equal(0, (await broker.CallAsync(RecordOf(broker, 7000), 9)).ThrottleTimeMs);
        }

        broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(22, (await next).Responses[0].PartitionResponses[0].BaseOffset);
    }

    [Fact]
    public async Task A_consumer_above_its_quota_gets_no_records_on_another_connection_until_the_limit_is_lifted()
    {
        await using var broker = await StartAsync(new ManualTime(), "consumer_byte_rate", 1000);
        await broker.CallAsync(RecordOf(broker, 15_000), 9);
        await broker.CallAsync(RecordOf(broker, 15_000), 9);
        async Task<FetchResponse> FetchAsync()
        {
            await using var connection = await broker.ConnectAsync();
            return await EmbeddedBroker.CallAsync(connection, EmbeddedBroker.FetchRequestOf("orders", 0), 11, "greedy").WaitAsync(Bound);
        }

        FetchResponse first = await FetchAsync(), second = await FetchAsync();
        Assert.Single(EmbeddedBroker.ValuesOf(first));
        Assert.InRange(first.ThrottleTimeMs, 5000, 5200);
        Assert.Empty(second.Responses);
        Assert.Equal(first.ThrottleTimeMs, second.ThrottleTimeMs);

        await LimitAsync(broker, new() { Key = "consumer_byte_rate", Remove = true });
        Assert.Equal(2, EmbeddedBroker.ValuesOf(await FetchAsync()).Count);
    }

    [Fact]
    public async Task Request_time_delays_a_client_by_one_sample_at_most()
    {
        await using var broker = await StartAsync(TimeProvider.System, "request_percentage", 1e-9);

        Assert.Equal(0, (await broker.CallAsync(new MetadataRequest(), 12)).ThrottleTimeMs);
        Assert.Equal(1000, (await broker.CallAsync(new MetadataRequest(), 12, "greedy")).ThrottleTimeMs);
    }

    [Fact]
    public async Task A_delayed_client_does_not_delay_a_stop()
    {
        await using var broker = await StartAsync(new ManualTime(), "producer_byte_rate", 1);
        await broker.CallAsync(RecordOf(broker, 1000), 9, "greedy");
        Task unread = broker.CallAsync(RecordOf(broker, 1000), 9, "greedy");

        await broker.Broker.StopAsync().WaitAsync(Bound);

        await Assert.ThrowsAnyAsync<IOException>(() => unread.WaitAsync(Bound));
    }

    private static ProduceRequest RecordOf(EmbeddedBroker broker, int bytes) =>
        EmbeddedBroker.ProduceRequestOf("orders", broker.Time.GetUtcNow().ToUnixTimeMilliseconds(), new string('x', bytes));

    private static async Task<EmbeddedBroker> StartAsync(TimeProvider time, string key, double limit)
    {
        var broker = await EmbeddedBroker.StartAsync(time);
        await broker.CreateTopicAsync("orders");
        await LimitAsync(broker, new() { Key = key, Value = limit });
        return broker;
    }

    private static async Task LimitAsync(EmbeddedBroker broker, AlterClientQuotasRequest.OpData change)
    {
        AlterClientQuotasRequest request = new() { Entries = [new() { Entity = [new() { EntityType = "client-id", EntityName = "greedy" }], Ops = [change] }] };
        Assert.Equal(ErrorCode.None, (await broker.CallAsync(request, 1)).Entries[0].ErrorCode);
    }
}
