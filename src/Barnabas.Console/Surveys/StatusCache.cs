using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Operations.Status;

namespace Barnabas.WebConsole.Surveys;

/// <summary>Shares the checks of the cluster's status between a user's tabs. Thread-safe.</summary>
internal sealed class StatusCache(AdminOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan MinShelfLife = TimeSpan.FromSeconds(0.5);

    /// <summary>Every check reads the metadata of all partitions.</summary>
    private static readonly TimeSpan ShelfLifePerPartition = TimeSpan.FromMicroseconds(20);

    private readonly Lock _gate = new();
    private StatusCheck? _check;
    private Task<ClusterStatus>? _latest;
    private long _began;
    private bool _isDisposed;

    public Task<ClusterStatus> CurrentAsync()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_latest is null || (_latest.IsCompleted && options.Time.GetElapsedTime(_began) > ShelfLifeOf(_latest)))
            {
                StatusCheck check = _check ??= new StatusCheck(options, RandomFactory.New()) { WithTraffic = true };
                _began = options.Time.GetTimestamp();
                _latest = Task.Run(() => check.RunAsync(CancellationToken.None));
            }

            return _latest;
        }
    }

    /// <summary>Lets users see their own changes.</summary>
    public void Outdate()
    {
        lock (_gate)
        {
            _latest = null;
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        return _check?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private static TimeSpan ShelfLifeOf(Task<ClusterStatus> check)
    {
        TimeSpan bySize = check.IsCompletedSuccessfully ? ShelfLifePerPartition * check.Result.Topics.Values.Sum() : TimeSpan.Zero;
        return bySize > MinShelfLife ? bySize : MinShelfLife;
    }
}
