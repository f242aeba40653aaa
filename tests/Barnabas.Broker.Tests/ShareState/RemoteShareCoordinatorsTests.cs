using System.Threading.Channels;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Broker.Tests.Background;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.ShareState;

public sealed class RemoteShareCoordinatorsTests
{
    private readonly Channel<Request> _sent = Channel.CreateUnbounded<Request>();
    private readonly RemoteShareCoordinators _remote;

    public RemoteShareCoordinatorsTests() => _remote = new(
        (_, _, operations) =>
        {
            Request request = new(operations, new());
            Assert.True(_sent.Writer.TryWrite(request));
            return request.Response.Task;
        },
        TestTasks.On(TimeProvider.System));

    [Fact]
    public async Task Writes_that_arrive_during_a_request_share_the_next_one_unless_they_are_for_the_same_partition()
    {
        Task<ShareStateResult>[] writes = [WriteAsync(0), WriteAsync(1), WriteAsync(2), WriteAsync(1)];

        Assert.Equal("0", await RespondAsync());
        Assert.Equal("1 2", await RespondAsync());
        Assert.Equal("1", await RespondAsync());
        Assert.Equal([0L, 1, 2, 1], (await Task.WhenAll(writes)).Select(static result => result.StartOffset));
    }

    [Fact]
    public void Groups_and_brokers_do_not_wait_for_each_other()
    {
        Task[] writes = [WriteAsync(0), WriteAsync(0, group: "others"), WriteAsync(0, brokerId: 3)];
        Assert.Equal(writes.Length, _sent.Reader.Count);
    }

    [Fact]
    public async Task A_request_has_a_limited_size()
    {
        Task[] writes = [WriteAsync(0), WriteAsync(1, batches: RemoteShareCoordinators.MaxEntries), WriteAsync(2)];
        Assert.Equal(("0", "1", "2"), (await RespondAsync(), await RespondAsync(), await RespondAsync()));
        await Task.WhenAll(writes);
    }

    [Fact]
    public async Task A_lost_request_fails_the_waiting_writes_too_and_the_next_write_starts_anew()
    {
        Task<ShareStateResult>[] writes = [WriteAsync(0), WriteAsync(1)];
        (await NextAsync()).Response.SetException(new IOException("Connection reset."));
        Assert.All(await Task.WhenAll(writes), static result => Assert.Equal(ErrorCode.NetworkException, result.Error));

        var next = WriteAsync(0);
        (await NextAsync()).Response.SetResult([]);
        Assert.Equal(ErrorCode.UnknownServerError, (await next).Error);
    }

    private Task<ShareStateResult> WriteAsync(int partition, string group = "workers", int brokerId = 2, int batches = 0) => _remote.RunAsync(
        brokerId, WriteStateApi.Instance, new ShareStateOperation.Write(new(group, Guid.Empty, partition), new(0, 0, 0, 0, new StateBatch[batches])));

    private Task<Request> NextAsync() => _sent.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System);

    /// <summary>Responds in reverse order, with each partition's number as its start offset. Returns the partitions of the request.</summary>
    private async Task<string> RespondAsync()
    {
        var request = await NextAsync();
        int[] partitions = [.. request.Operations.Select(static operation => operation.Key.Partition)];
        request.Response.SetResult(
            [.. partitions.OrderDescending().Select(static index => new PartitionResult(Guid.Empty, index, new(ErrorCode.None) { StartOffset = index }))]);
        return string.Join(' ', partitions);
    }

    private sealed record Request(IReadOnlyList<ShareStateOperation> Operations, TaskCompletionSource<List<PartitionResult>> Response);
}
