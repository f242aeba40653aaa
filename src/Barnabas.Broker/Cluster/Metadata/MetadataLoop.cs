using System.Threading.Channels;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Raft;
using Barnabas.Threading;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Applies committed changes to the parts of a KRaft node, in order. They create and delete logs, so this has a thread of
/// its own, and the <see cref="ControllerLoop"/> only queues the changes. Thread-safe once started.
/// </summary>
/// <param name="threads">Runs the loop.</param>
/// <param name="onFailure">Called if a subscriber throws. Nothing is applied after that, so the node must stop.</param>
internal sealed class MetadataLoop(Threads threads, Action<Exception> onFailure) : IMetadataPublisher, IAsyncDisposable
{
    /// <summary>Further changes are merged into one, as if the node had loaded a snapshot.</summary>
    public const int MaxQueuedChanges = 1000;

    private readonly List<IMetadataPublisher> _subscribers = [];

    // Writers only wake the loop, so there is no need to do that on another thread.
    private readonly Channel<Step> _steps = Channel.CreateUnbounded<Step>(
        new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

    private volatile MetadataImage _image = MetadataImage.Empty;
    private Task _running = Task.CompletedTask;
    private Exception? _failure;

    /// <summary>Rises before and after each step, so it is odd during one.</summary>
    private long _progress;
    private int _queuedChanges;

    /// <summary>The image after the merged changes, while their step is queued.</summary>
    private MetadataImage? _merged;

    /// <summary>Identifies the step that is running, or is null.</summary>
    public long? CurrentStep => Volatile.Read(ref _progress) is var progress && long.IsOddInteger(progress) ? progress : null;

    /// <summary>The metadata that the subscribers have applied, or are applying.</summary>
    public MetadataImage Image => _image;

    /// <summary>Adds a subscriber. Call it only before the start.</summary>
    public void Subscribe(IMetadataPublisher subscriber) => _subscribers.Add(subscriber);

    public void Start() => _running = threads.Run("metadata", Run());

    /// <summary>Called by one thread.</summary>
    public void OnMetadataChange(MetadataChange change)
    {
        if (Volatile.Read(ref _merged) is null && Volatile.Read(ref _queuedChanges) < MaxQueuedChanges)
        {
            Interlocked.Increment(ref _queuedChanges);
            Post(() =>
            {
                Interlocked.Decrement(ref _queuedChanges);
                Publish(change);
            });
        }
        else if (Interlocked.Exchange(ref _merged, change.Image) is null)
        {
            Post(() => Publish(ImageDifference.Between(_image, Interlocked.Exchange(ref _merged, null)!)));
        }
    }

    /// <summary>Runs an action after the changes queued so far, unless the loop has stopped.</summary>
    public void Post(Action action) => _steps.Writer.TryWrite(new Step(action, null));

    /// <summary>Completes when the changes queued so far are applied, or fails with a subscriber's exception.</summary>
    /// <exception cref="RaftStorageException">The loop has stopped.</exception>
    public Task CatchUpAsync() => RunAsync(static () => { });

    /// <inheritdoc cref="ControllerLoop.PublishAgainAsync"/>
    public Task PublishAgainAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions) =>
        RunAsync(() => Publish(WholeImage.Repeat(_image, partitions)));

    /// <summary>Applies the rest first, because it may hold the broker's epoch for the clean-shutdown marker.</summary>
    public async ValueTask DisposeAsync()
    {
        _steps.Writer.TryComplete();
        await _running.ConfigureAwait(false);
    }

    private Task RunAsync(Action action)
    {
        var done = new Completion(threads);
        return _steps.Writer.TryWrite(new Step(action, done))
            ? done.Task
            : Task.FromException(new RaftStorageException("The node has stopped following the metadata."));
    }

    private IEnumerable<Task> Run()
    {
        while (true)
        {
            Task<bool> more = _steps.Reader.WaitToReadAsync().AsTask();
            yield return more;
            if (!more.Result)
            {
                yield break;
            }

            if (!_steps.Reader.TryRead(out Step step))
            {
                continue;
            }

            Interlocked.Increment(ref _progress);
            _failure ??= FailureOf(step.Action);
            Interlocked.Increment(ref _progress);
            if (_failure is null)
            {
                step.Done?.Complete();
            }
            else
            {
                step.Done?.Fail(_failure);
            }
        }
    }

    private Exception? FailureOf(Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (Exception failure)
        {
            onFailure(failure);
            return failure;
        }
    }

    private void Publish(MetadataChange change)
    {
        _image = change.Image;
        _subscribers.ForEach(subscriber => subscriber.OnMetadataChange(change));
    }

    private readonly record struct Step(Action Action, Completion? Done);
}
