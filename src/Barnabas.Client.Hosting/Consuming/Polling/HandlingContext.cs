using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>What it takes to run handlers and write dead letters, in a hosted consumer or a queue service. Owned by the service's loop. Thread-safe.</summary>
internal class HandlingContext(
    ConsumerServiceOptions service, ClientOptions client, string group, IServiceScopeFactory scopes, ILogger logger, CancellationToken abort)
    : IDisposable
{
    /// <summary>How long each of the last requests (abort, commit, leave) may take once the host's shutdown timeout has expired.</summary>
    public static readonly TimeSpan LastRequestTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<Trouble> _retries = [];

    public ConsumerServiceOptions Service => service;

    /// <summary>The options of the service's consumer.</summary>
    public ClientOptions Client => client;

    public string Group => group;

    public IServiceScopeFactory Scopes => scopes;

    public ILogger Logger => logger;

    /// <summary>Cancelled when the host's shutdown timeout expires.</summary>
    public CancellationToken Abort => abort;

    public TimeProvider Time => client.Time;

    public ProcessTelemetry Telemetry { get; } = new(client, group);

    public RecordOutcomes Outcomes { get; } = new(group, logger);

    /// <summary>The least that <see cref="RetryAsync"/> waits between two calls.</summary>
    public TimeSpan ShortestPause { get; init; }

    /// <summary>The failure of a call that <see cref="RetryAsync"/> is still repeating; null if there is none.</summary>
    public Trouble? Retrying
    {
        get
        {
            lock (_gate)
            {
                return _retries.FirstOrDefault();
            }
        }
    }

    /// <summary>Repeats a call for as long as its failures are transient.</summary>
    /// <param name="action">Continues "The consumer cannot".</param>
    /// <param name="call">The call.</param>
    /// <param name="cancellation">Ends the pause between two calls.</param>
    /// <param name="isTransient">Replaces <see cref="TransientFailures.Includes"/>.</param>
    public async Task RetryAsync(string action, Func<Task> call, CancellationToken cancellation, Func<KafkaException, bool>? isTransient = null)
    {
        Trouble? trouble = null;
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    await call().ConfigureAwait(false);
                    return;
                }
                catch (KafkaException failure) when (isTransient?.Invoke(failure) ?? TransientFailures.Includes(failure))
                {
                    ConsumerServiceLog.WillRetry(logger, failure, action, attempt);
                    trouble = Replace(trouble, new($"cannot {action}", failure));
                }

                TimeSpan pause = service.PauseAfter(attempt);
                await Task.Delay(pause > ShortestPause ? pause : ShortestPause, Time, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            Replace(trouble, null);
        }
    }

    public void Dispose()
    {
        Telemetry.Dispose();
        Outcomes.Dispose();
    }

    private Trouble? Replace(Trouble? old, Trouble? current)
    {
        lock (_gate)
        {
            if (old is not null)
            {
                _retries.Remove(old);
            }

            if (current is not null)
            {
                _retries.Add(current);
            }
        }

        return current;
    }
}
