using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Ties the loop of a hosted consumer or a queue service to the lifetime of the host.</summary>
/// <param name="services">The application's services.</param>
/// <param name="name">Names the consumer in health checks.</param>
/// <param name="create">Checks the options and creates the loop. Its token is cancelled when the host's shutdown timeout expires.</param>
internal sealed class ConsumerService(IServiceProvider services, string name, Func<CancellationToken, IServiceLoop> create)
    : BackgroundService, IHostedLifecycleService, IConsumerServiceHealth
{
    private readonly CancellationTokenSource _abort = new();

    /// <summary>Has no timer and is not disposed, because a host may be stopped after it was disposed.</summary>
    private readonly CancellationTokenSource _stopping = new();
    private IServiceLoop? _loop;

    /// <summary>The service that the host stops right after this one, if that is a consumer too.</summary>
    private ConsumerService? _next;
    private bool _isHostStopping;

    public string Name => name;

    /// <summary>Null unless the service is exactly-once.</summary>
    public ServiceProducer? Producer { get; set; }

    public bool IsRunning => ExecuteTask is { IsFaulted: false };

    public Trouble? Trouble => ExecuteTask switch
    {
        { Exception.InnerException: { } failure } => new("has failed", failure),
        { IsCompleted: false } => _loop!.Trouble,
        _ => null,
    };

    /// <exception cref="ClientConfigurationException">An option cannot be used, so the host does not start.</exception>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        _loop = create(_abort.Token);
        _loop.Context.Worker.Register();
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
        await _loop.DelayStartAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _next = services.GetServices<IHostedService>().TakeWhile(service => service != this).LastOrDefault() as ConsumerService;
        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _isHostStopping = true;
        return Task.CompletedTask;
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        // Consumers in a row stop together, because they share one timeout. Any other service, such as a web server that
        // finishes its requests, may still need the consumers that were registered before it.
        for (ConsumerService? service = this; _isHostStopping && service is not null; service = service._next)
        {
            await service._stopping.CancelAsync().ConfigureAwait(false);
        }

        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        if (ExecuteTask is { IsCompleted: false } running)
        {
            // The shutdown timeout has expired. Without a moment to commit and leave, the group would wait for this member's session to end.
            Abort();
            await running.WaitAsync(2 * HandlingContext.LastRequestTime, TimeProvider.System, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        Abort();
        _abort.Dispose();
        _loop?.Context.Worker.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _stopping.Token);
        try
        {
            await _loop!.RunAsync(stopping.Token).ConfigureAwait(false);
            _loop.Context.Worker.Dispose();
        }
        catch (Exception failure)
        {
            _loop!.Context.Worker.Failure = failure;

            // A program that catches the host's exception would otherwise exit with 0, which a supervisor takes for success.
            Environment.ExitCode = Environment.ExitCode == 0 ? 1 : Environment.ExitCode;
            if (failure is OperationCanceledException)
            {
                // A handler's own timeout would leave the task cancelled instead of failed.
                throw new InvalidOperationException($"{name} has failed: {failure.Message}", failure);
            }

            throw;
        }
    }

    private void Abort()
    {
        if (!_abort.IsCancellationRequested)
        {
            _abort.Cancel();
        }
    }
}
