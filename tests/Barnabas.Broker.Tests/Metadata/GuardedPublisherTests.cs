using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Tests.Metadata;

public sealed class GuardedPublisherTests : IMetadataPublisher
{
    private readonly InMemoryController _controller = new();
    private readonly LogLines _log = new();
    private readonly List<string> _created = [];
    private bool _isBroken;

    public GuardedPublisherTests() => _controller.Published = new GuardedPublisher(this, _log).OnMetadataChange;

    [Fact]
    public void Subscriber_that_throws_gets_what_it_missed_with_the_next_change()
    {
        _controller.Create("a");
        _isBroken = true;
        _controller.Create("b");
        _controller.Create("c");
        _isBroken = false;
        _controller.Create("d");
        _controller.Create("e");

        Assert.Equal(["a", "b", "c", "d", "e"], _created);
        Assert.Equal(2, _log.Texts.Count);
    }

    [Fact]
    public void Failure_of_the_first_change_fails_the_start()
    {
        _isBroken = true;
        Assert.Throws<InvalidOperationException>(() => _controller.Create("a"));
    }

    void IMetadataPublisher.OnMetadataChange(MetadataChange change) =>
        _created.AddRange(_isBroken ? throw new InvalidOperationException("a bug") : change.Delta.Topics!.ChangedTopics.Values.Select(static topic => topic.Name));
}
