using Barnabas.Broker.Lifecycle;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Kubernetes;

/// <summary>The background work of a pod's node. It begins before the node has found its quorum, and ends with the disposal.</summary>
internal sealed partial class PodWatch : IAsyncDisposable
{
    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestartInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _ending;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _loops;

    /// <param name="pod">The node.</param>
    /// <param name="options">Its clock and its log.</param>
    /// <param name="stop">Stops the node, which Kubernetes then starts again.</param>
    public PodWatch(PodNode pod, BrokerOptions options, CancellationTokenSource stop)
    {
        _ending = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
        _time = options.Time;
        _logger = options.Logging.CreateLogger<PodWatch>();
        _loops = Task.WhenAll(
            RepeatAsync(ReleaseInterval, pod.DeclareAsync),
            RepeatAsync(ReleaseInterval, pod.ResizeAsync),
            RepeatAsync(RestartInterval, RestartIfDueAsync));

        async Task RestartIfDueAsync(CancellationToken cancellation)
        {
            if (await pod.WhyRestartAsync(options, cancellation) is { } reason)
            {
                LogRestarting(reason);
                await stop.CancelAsync();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _loops;
        _ending.Dispose();
    }

    private async Task RepeatAsync(TimeSpan interval, Func<CancellationToken, Task> step)
    {
        while (!_ending.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(interval, _time, _ending.Token);
                await step(_ending.Token);
            }
            catch (OperationCanceledException) when (_ending.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailed(failure);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node stops, because {Reason}")]
    private partial void LogRestarting(string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "A background step of this pod has failed, and is repeated")]
    private partial void LogFailed(Exception failure);
}
