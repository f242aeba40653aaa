using Barnabas.Broker.Metadata;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Metadata.Images;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Metadata;

public sealed class MetadataLoopTests : IMetadataPublisher
{
    private readonly List<MetadataChange> _applied = [];

    [Fact]
    public async Task Changes_beyond_the_limit_are_applied_as_one()
    {
        await using var loop = new MetadataLoop(Threads.System, static failure => Assert.Fail(failure.ToString()));
        loop.Subscribe(this);
        var controller = new InMemoryController();
        for (int i = 0; i < MetadataLoop.MaxQueuedChanges; i++)
        {
            loop.OnMetadataChange(ImageDifference.Between(controller.Image, controller.Image));
        }

        string[] topics = ["a", "b", "c"];
        foreach (string topic in topics)
        {
            MetadataImage before = controller.Image;
            controller.Create(topic);
            loop.OnMetadataChange(ImageDifference.Between(before, controller.Image));
        }

        loop.Start();
        await loop.CatchUpAsync();

        Assert.Equal(MetadataLoop.MaxQueuedChanges + 1, _applied.Count);
        Assert.Equal(topics, _applied[^1].Delta.Topics!.LocalChanges(1).Leaders.Select(static replica => replica.Topic).Order());
        Assert.Same(controller.Image, loop.Image);
    }

    void IMetadataPublisher.OnMetadataChange(MetadataChange change) => _applied.Add(change);
}
