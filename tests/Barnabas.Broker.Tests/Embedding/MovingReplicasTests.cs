using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>A broker with two log directories, and a topic in the first.</summary>
[Slow]
public sealed class MovingReplicasTests : IAsyncLifetime
{
    private const string Topic = "orders";

    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-moves-").FullName;
    private EmbeddedBroker _broker = null!;

    private string First => Path.Combine(_root, "a");

    private string Second => Path.Combine(_root, "b");

    public async ValueTask InitializeAsync()
    {
        _broker = await EmbeddedBroker.StartAsync(("log.dirs", $"{First},{Second}"));
        await _broker.CreateTopicAsync(Topic);
    }

    public async ValueTask DisposeAsync()
    {
        await _broker.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Replica_moves_while_it_is_in_use_and_stays_there()
    {
        Assert.Equal([(First, false)], await PlacesAsync());
        string value = new('x', 500_000);
        for (int i = 0; i < 8; i++)
        {
            await _broker.ProduceAsync(Topic, value);
        }

        Assert.Equal(ErrorCode.None, await MoveAsync(Second));
        long offset = 7;
        for (var places = await PlacesAsync(); places is not [(var place, false)] || place != Second; places = await PlacesAsync())
        {
            var produced = await _broker.ProduceAsync(Topic, "during");
            Assert.Equal((ErrorCode.None, ++offset), (produced.ErrorCode, produced.BaseOffset));
        }

        Assert.Equal(offset + 1, (await _broker.ProduceAsync(Topic, "after")).BaseOffset);
        await _broker.RestartAsync();
        Assert.Equal([(Second, false)], await PlacesAsync());
        Assert.Equal([.. Enumerable.Repeat("during", (int)offset - 7), "after"], await _broker.ReadAsync(Topic, 8));
    }

    [Fact]
    public async Task Move_is_flushed_at_its_end_and_not_after_each_piece()
    {
        const int Pieces = 40;
        string value = new('x', 900_000);
        for (int i = 0; i < Pieces; i++)
        {
            await _broker.ProduceAsync(Topic, value);
        }

        int before = _broker.Disk.Flushes;
        Assert.Equal(ErrorCode.None, await MoveAsync(Second));
        await Wait.UntilAsync(async () => await PlacesAsync() is [(var place, false)] && place == Second);

        Assert.InRange(_broker.Disk.Flushes - before, 1, Pieces / 2);
        Assert.False(_broker.Broker.Logs.Get(new(Topic, 0))!.Flusher.IsDue);
    }

    [Fact]
    public async Task Move_that_is_limited_outlives_a_restart_and_can_be_cancelled()
    {
        string value = new('x', 900_000);
        for (int i = 0; i < 3; i++)
        {
            await _broker.ProduceAsync(Topic, value);
        }

        await LimitAsync("1");
        Assert.Equal(ErrorCode.None, await MoveAsync(Second));
        await _broker.RestartAsync();
        Assert.Equal([(First, false), (Second, true)], await PlacesAsync());

        Assert.Equal(ErrorCode.None, await MoveAsync(First));
        Assert.Equal([(First, false)], await PlacesAsync());

        Assert.Equal(ErrorCode.None, await MoveAsync(Second));
        Assert.Equal([(First, false), (Second, true)], await PlacesAsync());
        await LimitAsync(null);
        while (await PlacesAsync() is not [var (place, _)] || place != Second)
        {
        }

        Assert.Equal(3, (await _broker.ProduceAsync(Topic, "after")).BaseOffset);
    }

    [Fact]
    public async Task What_cannot_be_moved_gets_the_error_of_apache_kafka()
    {
        Assert.Equal(ErrorCode.LogDirNotFound, await MoveAsync(_root));
        Assert.Equal(ErrorCode.LogDirNotFound, await MoveAsync(""));
        Assert.Equal(ErrorCode.InvalidTopicException, await MoveAsync(Second, new('x', 249)));
        Assert.Equal(ErrorCode.None, await MoveAsync(First));
        Assert.Equal([(First, false)], await PlacesAsync());
    }

    [Fact]
    public async Task Partition_that_is_created_later_goes_where_it_was_moved_to()
    {
        // The second directory has fewer replicas, and would get it otherwise.
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await MoveAsync(First, "bills"));
        await _broker.CreateTopicAsync("bills");
        Assert.Equal([(First, false)], await PlacesAsync("bills"));
    }

    private async Task LimitAsync(string? bytesPerSecond)
    {
        var response = await _broker.CallAsync(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 4,
                        ResourceName = "1",
                        Configs = [new() { Name = "replica.alter.log.dirs.io.max.bytes.per.second", ConfigOperation = (sbyte)(bytesPerSecond is null ? 1 : 0), Value = bytesPerSecond }],
                    },
                ],
            },
            1);
        Assert.Equal(ErrorCode.None, response.Responses[0].ErrorCode);
    }

    private async Task<ErrorCode> MoveAsync(string directory, string topic = Topic)
    {
        var request = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = directory, Topics = [new() { Name = topic, Partitions = [0] }] }] };
        return (await _broker.CallAsync(request, 2)).Results.Single().Partitions.Single().ErrorCode;
    }

    private async Task<(string Directory, bool IsFuture)[]> PlacesAsync(string topic = Topic)
    {
        var response = await _broker.CallAsync(new DescribeLogDirsRequest { Topics = [new() { Topic = topic, Partitions = [0] }] }, 4);
        return [.. response.Results.SelectMany(static directory => directory.Topics.Select(topic => (directory.LogDir, topic.Partitions.Single().IsFutureKey)))];
    }
}
