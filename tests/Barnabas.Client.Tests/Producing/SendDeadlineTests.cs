using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

[Collection<OnManualClock>]
public sealed class SendDeadlineTests
{
    private readonly ManualTime _time = new() { RunsAlone = true };

    [Theory]
    [InlineData("MessageTimeoutMs", "2000", "delivery.timeout.ms, which is 2000")]
    [InlineData("delivery.timeout.ms", "40000", "delivery.timeout.ms, which is 40000")]
    [InlineData("delivery.timeout.ms", "90000", "max.block.ms, which is 60000")]
    [InlineData("max.block.ms", "130000", "max.block.ms, which is 130000")]
    public async Task Wait_for_metadata_ends_at_the_shorter_timeout(string key, string value, string limit)
    {
        await using FakeCluster cluster = new(_time);
        await using var producer = Producer(cluster, ProducerOptions.FromProperties([new(key, value)]));

        Task send = producer.SendAsync(new("missing", "k", "v"));
        _time.AdvanceMs(int.Parse(limit.Split(' ')[^1]));

        Assert.Contains(limit, (await Assert.ThrowsAsync<KafkaTimeoutException>(() => send.WaitAsync(TimeSpan.FromSeconds(60)))).Message);
    }

    [Fact]
    public async Task Wait_for_metadata_counts_towards_the_delivery_timeout()
    {
        await using FakeCluster cluster = new(_time);
        cluster.On(ApiKey.Produce, FakeReply.Drop);
        await using var producer = Producer(cluster, new() { MaxBlockMs = int.MaxValue, DeliveryTimeoutMs = 600_000 });
        Task send = producer.SendAsync(new("late", "k", "v"));
        _time.AdvanceMs(300_000);
        cluster.AddTopic("late");
        await _time.RunAsync(cluster.AskedAsync(ApiKey.Produce));

        _time.AdvanceMs(300_000);

        await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(send));
        Assert.InRange(_time.Elapsed.TotalSeconds, 600, 899);
    }

    private KafkaProducer<string, string> Producer(FakeCluster cluster, ProducerOptions options) =>
        new(options with { BootstrapServers = cluster.BootstrapServers, Dialer = cluster.Dialer, Time = _time });
}
