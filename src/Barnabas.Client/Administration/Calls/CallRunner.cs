using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Administration.Calls;

/// <summary>
/// Runs calls to completion. It finds the brokers, sends to all of them concurrently, and retries retriable failures after a back-off until the call times out.
/// Thread-safe.
/// </summary>
internal sealed partial class CallRunner(ClusterClient cluster, AdminOptions options, Random random)
{
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = options.Logging.CreateLogger<AdminClient>();
    private readonly Lock _gate = new();

    public ClusterClient Cluster => cluster;

    /// <summary>Returns the outcome of each key. Throws only if the token is cancelled or the client is closed.</summary>
    public async Task<Outcomes<TKey, TValue>> RunAsync<TKey, TValue>(KeyedCall<TKey, TValue> call, IEnumerable<TKey> keys, CallOptions? callOptions, CancellationToken cancellation)
        where TKey : notnull
    {
        TKey[] wanted = [.. keys.Distinct()];
        var state = await EndAsync(call, wanted, callOptions, cancellation).ConfigureAwait(false);
        return new(wanted.Select(key => KeyValuePair.Create(key, state.OutcomeOf(key))));
    }

    /// <summary>Runs a call with a single key.</summary>
    /// <exception cref="KafkaException">The call failed.</exception>
    public async Task<TValue> RunAsync<TValue>(KeyedCall<int, TValue> call, CallOptions? callOptions, CancellationToken cancellation)
    {
        var state = await EndAsync(call, [0], callOptions, cancellation).ConfigureAwait(false);
        return state.OutcomeOf(0).EnsureSuccess();
    }

    /// <summary>Starts the timeout of a call that has several steps. The result returns the options for the next step, with the time that is left.</summary>
    public Func<CallOptions> StartTimeout(CallOptions callOptions)
    {
        TimeSpan timeout = TimeoutOf(callOptions);
        long started = options.Time.GetTimestamp();
        return () => timeout <= TimeSpan.Zero
            ? callOptions
            : callOptions with { Timeout = TimeSpan.FromTicks(Math.Max(0, (timeout - options.Time.GetElapsedTime(started)).Ticks)) };
    }

    private async Task<CallState<TKey, TValue>> EndAsync<TKey, TValue>(KeyedCall<TKey, TValue> call, TKey[] wanted, CallOptions? callOptions, CancellationToken cancellation)
        where TKey : notnull
    {
        var timeout = TimeoutOf(callOptions);
        long started = options.Time.GetTimestamp();
        using var over = options.Time.Limit(timeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        var state = new CallState<TKey, TValue>(wanted);
        Backoff backoff = NewBackoff();
        // A call that gives up soon says why by its own error.
        bool mayWarn = timeout >= 3 * WarnAfter;
        try
        {
            for (int attempt = 1; state.Pending.Count > 0; attempt++)
            {
                TimeSpan left = timeout - options.Time.GetElapsedTime(started);
                await AttemptAsync(call, state, TimeoutMs(left), either.Token).ConfigureAwait(false);
                if (attempt > options.Retries)
                {
                    state.GiveUp();
                }

                if (mayWarn && options.Time.GetElapsedTime(started) >= WarnAfter && state.WaitReason is { } obstacle)
                {
                    mayWarn = false;
                    LogWaiting(_logger, call.Name, (long)timeout.TotalSeconds, obstacle.Message);
                }

                if (state.Pending.Count > 0)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(backoff.After(attempt)), options.Time, either.Token).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && over.IsCancellationRequested)
        {
            state.TimeOut(call.Name, timeout, cluster.LastMetadataError);
        }

        return state;
    }

    private async Task AttemptAsync<TKey, TValue>(KeyedCall<TKey, TValue> call, CallState<TKey, TValue> state, int timeoutMs, CancellationToken cancellation)
        where TKey : notnull
    {
        var places = new PlacementResult<TKey>();
        TKey[] pending = [.. state.Pending];
        try
        {
            await call.Placement.LocateAsync(pending, places, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            foreach (TKey key in pending)
            {
                state.Note(call, key, new(e));
            }

            return;
        }

        foreach (var (key, error) in places.Failures)
        {
            state.Note(call, key, new(error));
        }

        List<Ask<TKey, TValue>> asks = [];
        foreach (var (broker, keys) in places.Brokers)
        {
            asks.Add(new(cluster, broker, keys, timeoutMs, cancellation));
        }

        var failures = await Task.WhenAll(asks.Select(ask => AskAsync(call, ask))).ConfigureAwait(false);
        foreach (var (ask, failure) in asks.Zip(failures))
        {
            foreach (TKey key in ask.Keys)
            {
                state.Note(call, key, ask.Outcomes.GetValueOrDefault(key) ?? new(failure ?? Silent(call.Name)));
            }
        }
    }

    private static KafkaException Silent(string call) => new(ErrorCode.UnknownServerError, $"The broker's response to {call} has no result for it.");

    private static async Task<KafkaException?> AskAsync<TKey, TValue>(KeyedCall<TKey, TValue> call, Ask<TKey, TValue> ask)
        where TKey : notnull
    {
        try
        {
            await call.AskAsync(ask).ConfigureAwait(false);
            return null;
        }
        catch (KafkaException e)
        {
            return e;
        }
    }

    private TimeSpan TimeoutOf(CallOptions? callOptions) => callOptions?.Timeout ?? TimeSpan.FromMilliseconds(options.DefaultApiTimeoutMs);

    private int TimeoutMs(TimeSpan left) => (int)Math.Clamp(left.TotalMilliseconds, 0, options.RequestTimeoutMs);

    private Backoff NewBackoff()
    {
        lock (_gate)
        {
            return new(options.RetryBackoffMs, options.RetryBackoffMaxMs, new Random(random.Next()));
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Call} has not succeeded yet, and is retried for up to {Seconds} s: {Reason}")]
    private static partial void LogWaiting(ILogger logger, string call, long seconds, string reason);
}
