using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Tables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tables;

/// <summary>Holds up the host's start until a table is ready, and stops the host if the table fails. The table runs by itself.</summary>
internal sealed class TableService(
    string topic,
    Func<KafkaTableStatus> status,
    Func<CancellationToken, Task> delayStart,
    Task<KafkaException?> stopped,
    IHostApplicationLifetime? lifetime)
    : BackgroundService, IHostedLifecycleService
{
    public string Topic => topic;

    public KafkaTableStatus Status => status();

    public static TableService Of<TKey, TValue>(KafkaTable<TKey, TValue> table, KafkaTableOptions options, IServiceProvider services)
        where TKey : notnull
    {
        Func<CancellationToken, Task> delayStart = options.DelaysHostStart ? AwaitAsync : static _ => Task.CompletedTask;
        return new TableService(table.Topic, () => table.Status, delayStart, table.Stopped, services.GetService<IHostApplicationLifetime>());

        async Task AwaitAsync(CancellationToken cancellation)
        {
            Task ready = table.WaitUntilReadyAsync(cancellation);
            if (await Task.WhenAny(ready, table.HeldUp).ConfigureAwait(false) != ready)
            {
                // The open transaction may be that of this instance's last run, which only its producer or a timeout ends.
                foreach (ConsumerService service in services.GetServices<IHostedService>().OfType<ConsumerService>())
                {
                    service.Producer?.BeginStart();
                }
            }

            await ready.ConfigureAwait(false);
        }
    }

    /// <summary>Precedes the start of every service, also of those that were registered earlier, and of a web server.</summary>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await delayStart(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException cancelled)
        {
            var explained = new OperationCanceledException(
                $"The host's start was cancelled or has timed out. {Status.Problem}", cancelled, cancellationToken);
            if (lifetime?.ApplicationStopping.IsCancellationRequested == true)
            {
                ExitIfUnhandled(explained);
            }

            throw explained;
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await ((Task)stopped.WaitAsync(stoppingToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stopped is { IsCompleted: true, Result: { } failure })
        {
            // A program that catches the host's exception would otherwise exit with 0, which a supervisor takes for success.
            Environment.ExitCode = Environment.ExitCode == 0 ? 1 : Environment.ExitCode;
            throw failure.Told($"The table of {topic} has failed: {failure.Message}");
        }
    }

    /// <summary>
    /// Only an exception keeps the host from starting its services without the table, and <c>RunAsync</c> passes that exception on.
    /// But a stop that was asked for, as by SIGTERM, is no crash.
    /// </summary>
    private static void ExitIfUnhandled(Exception cancellation) => AppDomain.CurrentDomain.UnhandledException += (_, crash) =>
    {
        bool isOnlyCancelled = crash.ExceptionObject is AggregateException { InnerExceptions: var all }
            ? all.Contains(cancellation) && all.All(static one => one is OperationCanceledException)
            : crash.ExceptionObject == cancellation;
        if (isOnlyCancelled)
        {
            Environment.Exit(Environment.ExitCode);
        }
    };
}
