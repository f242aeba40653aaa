using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Outbox;
using Barnabas.Client.Outbox.Health;
using Barnabas.Client.Outbox.Relaying;
using Barnabas.Client.Outbox.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the relay of an outbox and its health check.</summary>
public static class KafkaOutboxServiceExtensions
{
    private const string CheckName = "kafka-outbox";

    /// <summary>
    /// Runs a relay that sends the records of <typeparamref name="TContext"/>'s outbox and then deletes them. Any number of instances may run one: a single
    /// relay is active, and the others stand by.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    /// <exception cref="InvalidOperationException">A relay for this context has already been added.</exception>
    public static IServiceCollection AddKafkaOutboxRelay<TContext>(this IServiceCollection services, OutboxRelayOptions? options = null)
        where TContext : DbContext
    {
        options ??= new();
        options.Check();
        if (services.Any(static service => service.ServiceType == typeof(RelayService) && Equals(service.ServiceKey, typeof(TContext))))
        {
            throw new InvalidOperationException($"AddKafkaOutboxRelay<{typeof(TContext).Name}> was called twice. An outbox needs one relay in each instance.");
        }

        services.TryAddSingleton<RelayWakeup>();
        services.AddKeyedSingleton(typeof(TContext), (provider, _) => new RelayService(
            DatabaseOf<TContext>(provider),
            options,
            ClientDefaults.Producer(provider, null),
            provider.GetRequiredService<RelayWakeup>(),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger($"Barnabas.Client.Outbox.{typeof(TContext).Name}")));
        return services.AddSingleton<IHostedService>(static provider => provider.GetRequiredKeyedService<RelayService>(typeof(TContext)));
    }

    /// <summary>
    /// Checks the outbox of <typeparamref name="TContext"/>: degraded if a record was refused or is overdue, or if this instance's relay is retrying after a
    /// failure; unhealthy if that relay is not running. Instances without a relay can use it too.
    /// </summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="name">Name of the check. If the default is taken, the context's name is appended to it.</param>
    /// <param name="maxDelay">How long a record may wait before it is overdue; 30 seconds if null.</param>
    /// <param name="tags">Tags for selecting checks.</param>
    public static IHealthChecksBuilder AddKafkaOutbox<TContext>(
        this IHealthChecksBuilder builder, string name = CheckName, TimeSpan? maxDelay = null, IEnumerable<string>? tags = null)
        where TContext : DbContext
    {
        builder.Services.Configure<HealthCheckServiceOptions>(checks => checks.Registrations.Add(new HealthCheckRegistration(
            name == CheckName && checks.Registrations.Any(static check => check.Name == CheckName) ? $"{name}-{typeof(TContext).Name}" : name,
            provider => new OutboxHealthCheck(
                DatabaseOf<TContext>(provider),
                provider.GetKeyedService<RelayService>(typeof(TContext)),
                maxDelay ?? TimeSpan.FromSeconds(30),
                provider.GetService<TimeProvider>() ?? TimeProvider.System),
            failureStatus: null,
            tags)));
        return builder;
    }

    private static OutboxDatabase DatabaseOf<TContext>(IServiceProvider provider) => new(provider.GetRequiredService<IServiceScopeFactory>(), typeof(TContext));
}
