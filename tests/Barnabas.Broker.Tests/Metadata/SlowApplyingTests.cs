using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.Metadata;

/// <summary>The broker on the controller's node takes as long to apply a new topic as the test wants.</summary>
public sealed class SlowApplyingTests : IMetadataPublisher, IAsyncLifetime
{
    private const string Slow = "slow";

    private readonly TaskCompletionSource _released = new();
    private QuorumSite _site = null!;

    public async ValueTask InitializeAsync() => _site = await QuorumSite.StartCombinedAsync(
        options => options with { Witness = this }, "broker.heartbeat.interval.ms=50", "broker.session.timeout.ms=600000");

    public ValueTask DisposeAsync()
    {
        _released.TrySetResult();
        return _site.DisposeAsync();
    }

    [Fact]
    [Slow]
    public async Task Heartbeats_and_decisions_go_on_while_the_creator_of_the_topic_waits()
    {
        KafkaBroker combined = _site.Controller;
        Task created = QuorumSite.CreateTopicAsync(combined, Slow, 9);
        await QuorumSite.UntilAsync(() => combined.Image.Topics.Find(Slow) is not null);

        long? heartbeats = combined.Heartbeats;
        await QuorumSite.UntilAsync(() => combined.Heartbeats > heartbeats + 2);
        KafkaBroker other = await _site.StartBrokerAsync(1);
        await QuorumSite.CreateTopicAsync(other, "quick", 1);
        await QuorumSite.UntilWrittenAsync(other, "quick");
        Assert.False(created.IsCompletedSuccessfully);

        _released.SetResult();
        await created;
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(combined, Slow));
        await QuorumSite.UntilAsync(() => combined.Image.Topics.Find("quick") is not null);
    }

    void IMetadataPublisher.OnMetadataChange(MetadataChange change)
    {
        if (change.Image.Topics.Find(Slow) is not null)
        {
            _released.Task.Wait();
        }
    }
}
