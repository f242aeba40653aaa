using System.Diagnostics.Metrics;
using Barnabas.Broker.Background;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Tests.Background;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.ShareState;

public sealed class ShareStateStoreTests : IAsyncDisposable
{
    private static readonly SharePartitionKey Key = new("workers", Guid.NewGuid(), 0);

    private readonly Meter _meter = new("test");
    private readonly ManualTime _time = new();
    private readonly NodeTasks _tasks;
    private readonly ShareStateStore _store;
    private Func<Task<ShareStateResult>> _attempt = static () => Task.FromResult(ShareStateResult.Of(ErrorCode.NotCoordinator));
    private MetadataImage _image = MetadataImage.Empty;

    public ShareStateStoreTests()
    {
        _tasks = TestTasks.On(_time);
        _store = new((_, _) => _attempt(), () => _image, new(new(_meter, 10)), _tasks, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _tasks.DisposeAsync();
        _meter.Dispose();
    }

    [Theory]
    [InlineData(ErrorCode.NotCoordinator, ErrorCode.None)]
    [InlineData(ErrorCode.CoordinatorLoadInProgress, ErrorCode.None)]
    [InlineData(ErrorCode.CoordinatorNotAvailable, ErrorCode.None)]
    [InlineData(ErrorCode.NetworkException, ErrorCode.None)]
    [InlineData(ErrorCode.FencedStateEpoch, ErrorCode.FencedStateEpoch)]
    [InlineData(ErrorCode.ClusterAuthorizationFailed, ErrorCode.ClusterAuthorizationFailed)]
    [InlineData(ErrorCode.UnknownTopicOrPartition, ErrorCode.UnknownTopicOrPartition)]
    public async Task Only_transient_errors_are_retried(ErrorCode first, ErrorCode expected) => Assert.Equal(expected, await AfterAsync(first));

    [Fact]
    public async Task A_coordinator_that_is_behind_on_the_metadata_is_asked_again()
    {
        TopicImage topic = new(
            "jobs", Key.TopicId, [new() { Replicas = [1], Directories = [Guid.Empty], Isr = [1], Leader = 1, LeaderEpoch = 0, PartitionEpoch = 0 }]);
        _image = _image with { Topics = _image.Topics with { ById = _image.Topics.ById.Add(topic.Id, topic) } };
        Assert.Equal(ErrorCode.None, await AfterAsync(ErrorCode.UnknownTopicOrPartition));
    }

    [Fact]
    public async Task Retries_end_after_their_timeout()
    {
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await _time.RunAsync(DeleteAsync())).Error);
        Assert.InRange(_time.Elapsed, ShareStateStore.RetryTimeout - TimeSpan.FromSeconds(1), ShareStateStore.RetryTimeout);
    }

    [Fact]
    public async Task Retries_end_when_the_broker_stops()
    {
        var call = DeleteAsync();
        await _tasks.CancelAsync();
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await call).Error);
    }

    [Fact]
    public async Task Calls_beyond_the_limit_fail_at_once()
    {
        TaskCompletionSource<ShareStateResult> stuck = new();
        _attempt = () => stuck.Task;
        var waiting = Enumerable.Range(0, ShareStateStore.MaxPending).Select(_ => DeleteAsync()).ToList();

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await DeleteAsync()).Error);

        stuck.SetResult(ShareStateResult.Success);
        await Task.WhenAll(waiting);
        Assert.Equal(ErrorCode.None, (await DeleteAsync()).Error);
    }

    [Fact]
    public async Task Summaries_leave_room_for_writes()
    {
        TaskCompletionSource<ShareStateResult> stuck = new();
        _attempt = () => stuck.Task;
        var summaries = Enumerable.Range(0, ShareStateStore.MaxPending).Select(_ => _store.SummarizeAsync(Key)).ToList();

        _attempt = static () => Task.FromResult(ShareStateResult.Success);
        Assert.Equal(ErrorCode.None, (await _store.WriteAsync(Key, new(1, 0, 0, 0, []))).Error);

        stuck.SetResult(ShareStateResult.Success);
        await Task.WhenAll(summaries);
    }

    [Fact]
    public async Task A_deletion_that_is_no_longer_wanted_is_not_retried()
    {
        int attempts = 0;
        _attempt = () => Task.FromResult(new ShareStateResult(++attempts == 1 ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.None));

        var result = await _time.RunAsync(_store.DeleteAsync(Key, () => attempts == 0));

        Assert.Equal((ErrorCode.NotCoordinator, 1), (result.Error, attempts));
    }

    private Task<ShareStateResult> DeleteAsync() => _store.DeleteAsync(Key, static () => true);

    private async Task<ErrorCode> AfterAsync(ErrorCode first)
    {
        Queue<ErrorCode> errors = new([first, ErrorCode.None]);
        _attempt = () => Task.FromResult(new ShareStateResult(errors.Dequeue()));
        return (await _time.RunAsync(DeleteAsync())).Error;
    }
}
