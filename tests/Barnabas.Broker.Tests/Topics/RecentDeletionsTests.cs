using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Broker.Topics;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Topics;

/// <summary>Metadata requests that may create a topic which has just been deleted.</summary>
public sealed class RecentDeletionsTests
{
    private readonly InMemoryController _controller = new();
    private readonly FakeTimeProvider _time = new();
    private readonly RecentDeletions _deletions;

    public RecentDeletionsTests()
    {
        _deletions = new RecentDeletions(() => _controller.Image, _time);
        _controller.Published = _deletions.OnMetadataChange;
    }

    /// <summary>As in Apache Kafka 4.4, where the creation takes that moment.</summary>
    [Fact]
    public async Task Topic_is_created_again_but_stays_missing_for_a_moment()
    {
        await CreateAndDeleteAsync("orders");

        Assert.Equal([ErrorCode.UnknownTopicOrPartition, ErrorCode.None], await AskAsync("orders", "fresh"));
        Assert.NotNull(_controller.Image.Topics.Find("orders"));
        _time.Advance(TimeSpan.FromMilliseconds(RecentDeletions.HiddenMs - 1));
        Assert.Equal([ErrorCode.UnknownTopicOrPartition], await AskAsync("orders"));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal([ErrorCode.None], await AskAsync("orders"));
    }

    [Fact]
    public async Task Slow_creation_does_not_use_up_the_moment()
    {
        await CreateAndDeleteAsync("orders");
        _controller.Published += _ => _time.Advance(TimeSpan.FromMilliseconds(1000));

        Assert.Equal([ErrorCode.UnknownTopicOrPartition], await AskAsync("orders"));
    }

    [Fact]
    public async Task Topic_that_an_administrator_creates_again_is_not_hidden()
    {
        await CreateAndDeleteAsync("orders");
        _controller.Create("orders");

        Assert.Equal([ErrorCode.None], await AskAsync("orders"));
    }

    [Fact]
    public async Task Request_that_overtakes_the_subscriber_sees_the_deletion()
    {
        _controller.Create("orders");
        _controller.Published = static _ => { };
        await _controller.DeleteTopicsAsync(new DeleteTopicsRequest { TopicNames = ["orders"] }, 5);

        Assert.Equal([ErrorCode.UnknownTopicOrPartition], await AskAsync("orders"));
    }

    [Fact]
    public async Task Name_is_forgotten_a_minute_after_its_last_deletion()
    {
        await CreateAndDeleteAsync("orders", "clicks");
        _time.Advance(TimeSpan.FromMilliseconds(40_000));
        await CreateAndDeleteAsync("orders");
        _time.Advance(TimeSpan.FromMilliseconds(20_000));

        Assert.Equal([ErrorCode.UnknownTopicOrPartition, ErrorCode.None], await AskAsync("orders", "clicks"));
    }

    [Fact]
    [Slow]
    public async Task Oldest_names_are_forgotten_beyond_the_limit()
    {
        await CreateAndDeleteAsync("oldest");
        foreach (string[] names in Enumerable.Range(0, RecentDeletions.MaxNames).Select(static i => $"t{i}").Chunk(100))
        {
            await CreateAndDeleteAsync(names);
        }

        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], await AskAsync("oldest", "t0"));
    }

    [Theory]
    [InlineData(true, false, ErrorCode.UnknownTopicOrPartition)]
    [InlineData(true, true, ErrorCode.None)]
    [InlineData(false, false, ErrorCode.None)]
    [Slow]
    public async Task Topic_is_hidden_only_from_a_connection_that_has_deleted_and_not_produced(bool deletes, bool produces, ErrorCode expected)
    {
        await using EmbeddedBroker broker = await EmbeddedBroker.StartWithStoppedClockAsync();
        await using KafkaConnection connection = await broker.ConnectAsync();
        await broker.CreateTopicAsync("orders");
        if (produces)
        {
            await EmbeddedBroker.CallAsync(connection, EmbeddedBroker.ProduceRequestOf("orders", 0, "a"), 9);
        }

        var deletion = new DeleteTopicsRequest { TopicNames = ["orders"], TimeoutMs = 30_000 };
        await (deletes ? EmbeddedBroker.CallAsync(connection, deletion, 5) : broker.CallAsync(deletion, 5));
        await Wait.UntilAsync(async () => (await broker.CallAsync(new MetadataRequest { Topics = null }, 12)).Topics is []);

        MetadataResponse response = await EmbeddedBroker.CallAsync(connection, Named("orders"), 12);
        Assert.Equal(expected, Assert.Single(response.Topics).ErrorCode);
    }

    private static MetadataRequest Named(params string[] names) =>
        new() { Topics = [.. names.Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })] };

    private async Task CreateAndDeleteAsync(params string[] names)
    {
        Array.ForEach(names, name => _controller.Create(name));
        await _controller.DeleteTopicsAsync(new DeleteTopicsRequest { TopicNames = [.. names] }, 5);
    }

    private async Task<List<ErrorCode>> AskAsync(params string[] names)
    {
        var creation = _controller.CreationFor(() => _controller.Configuration, NullLogger.Instance);
        var handler = new MetadataHandler(
            InMemoryController.Identity, () => _controller.Image, () => _controller.Configuration, creation)
        {
            Deletions = _deletions,
        };
        var deleter = new ClientConnection(InMemoryController.Listener, null) { HasDeletedTopics = true };
        return (await handler.AskAsync(12, Named(names), connection: deleter)).Topics.ConvertAll(static topic => topic.ErrorCode);
    }
}
