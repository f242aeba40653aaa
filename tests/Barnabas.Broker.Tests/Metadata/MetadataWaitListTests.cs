using Barnabas.Broker.Controllers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Metadata;

public sealed class MetadataWaitListTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly InMemoryController _controller = new();
    private readonly MetadataWaitList _applied = new(Threads.System, TimeProvider.System);

    public MetadataWaitListTests() => _controller.Published = _applied.OnMetadataChange;

    [Fact]
    public async Task Condition_that_throws_fails_only_its_own_wait()
    {
        var broken = _applied.WaitAsync(static image => image.IsEmpty ? false : throw new InvalidOperationException("a bug"), Limit);
        var sound = _applied.WaitAsync(static image => image.Topics.Find("orders") is not null, Limit);

        _controller.Create("orders");

        await Assert.ThrowsAsync<InvalidOperationException>(() => broken);
        Assert.True(await sound);
    }

    [Fact]
    public void Directory_of_a_replica_that_is_gone_or_elsewhere_counts_as_shown()
    {
        const int Elsewhere = 2;
        var topic = _controller.Create("orders");

        Assert.True(_controller.Image.Shows(Elsewhere, Assigned(topic.Id)));
        Assert.True(_controller.Image.Shows(InMemoryController.NodeId, Assigned(Guid.NewGuid())));
        Assert.False(_controller.Image.Shows(InMemoryController.NodeId, Assigned(topic.Id)));

        static AssignReplicasToDirsResponse Assigned(Guid topicId) => new() { Directories = [new() { Id = Guid.NewGuid(), Topics = [new() { TopicId = topicId, Partitions = [new()] }] }] };
    }
}
