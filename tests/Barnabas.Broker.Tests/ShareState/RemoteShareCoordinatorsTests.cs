using System.Threading.Channels;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Broker.Tests.Background;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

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
    public async Task Writes_do_not_wait_for_each_other_until_the_limit_of_requests_and_then_share_the_next_one()
    {
        const int Limit = RemoteShareCoordinators.MaxRequestsInFlight;
        Task<ShareStateResult>[] writes = [.. Enumerable.Range(0, Limit + 2).Select(partition => WriteAsync(partition))];
        Assert.Equal(Limit, _sent.Reader.Count);

        for (int partition = 0; partition < Limit; partition++)
        {
            Assert.Equal($"{partition}", await RespondAsync());
        }

        Assert.Equal($"{Limit} {Limit + 1}", await RespondAsync());
        Assert.Equal(Enumerable.Range(0, Limit + 2), (await Task.WhenAll(writes)).Select(static one => (int)one.StartOffset));
    }

    [Fact]
    public async Task Writes_that_are_due_together_share_one_request()
    {
        var writes = Together(() => [WriteAsync(0), WriteAsync(1), WriteAsync(2)]);

        Assert.Equal("0 1 2", await RespondAsync());
        Assert.Equal([0L, 1, 2], (await Task.WhenAll(writes)).Select(static result => result.StartOffset));
    }

    [Fact]
    public async Task A_write_waits_for_the_response_to_an_earlier_one_of_its_partition()
    {
        var writes = Together(() => [WriteAsync(0), WriteAsync(1), WriteAsync(1)]);
        Assert.Equal(1, _sent.Reader.Count);

        Assert.Equal("0 1", await RespondAsync());
        Assert.Equal("1", await RespondAsync());
        await Task.WhenAll(writes);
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
        var writes = Together(() => [WriteAsync(0), WriteAsync(1, batches: RemoteShareCoordinators.MaxEntries), WriteAsync(2)]);
        Assert.Equal(("0 1", "2"), (await RespondAsync(), await RespondAsync()));
        await Task.WhenAll(writes);
    }

    [Fact]
    public async Task A_lost_request_fails_the_waiting_writes_too_and_the_next_write_starts_anew()
    {
        Task<ShareStateResult>[] writes = [WriteAsync(0), WriteAsync(0)];
        (await NextAsync()).Response.SetException(new IOException("Connection reset."));
        Assert.All(await Task.WhenAll(writes), static result => Assert.Equal(ErrorCode.NetworkException, result.Error));

        var next = WriteAsync(0);
        (await NextAsync()).Response.SetResult([]);
        Assert.Equal(ErrorCode.UnknownServerError, (await next).Error);
    }

    [Fact]
    public async Task A_lost_request_leaves_the_other_requests_their_responses()
    {
        Task<ShareStateResult> lost = WriteAsync(0);
        Task<ShareStateResult> other = WriteAsync(1);
        (await NextAsync()).Response.SetException(new IOException("Connection reset."));

        Assert.Equal(ErrorCode.NetworkException, (await lost).Error);
        Assert.Equal("1", await RespondAsync());
        Assert.Equal(ErrorCode.None, (await other).Error);
    }

    /// <summary>Writes as the handler of one request does.</summary>
    private static Task<ShareStateResult>[] Together(Func<Task<ShareStateResult>[]> write)
    {
        var wakeUps = new WakeUps();
        Task<ShareStateResult>[] writes;
        using (wakeUps.Gather())
        {
            writes = write();
        }

        wakeUps.Release();
        return writes;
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
