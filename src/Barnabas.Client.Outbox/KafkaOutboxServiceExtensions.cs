using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Outbox;
using Barnabas.Client.Outbox.Health;
using Barnabas.Client.Outbox.Inbox;
using Barnabas.Client.Outbox.Relaying;
using Barnabas.Client.Outbox.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the relay of an outbox, its health check, and an inbox.</summary>
public static class KafkaOutboxServiceExtensions
{
    private const string CheckName = "kafka-outbox";

    /// <summary>
    /// Runs a relay that sends the records of <typeparamref name="TContext"/>'s outbox and then deletes them. Any number of instances may run one: a single
    /// relay is active, and the others stand by.
    /// </summary>
    /// <remarks>
    /// The relay's statements run under a span that is not sampled, so its polls leave no traces with OpenTelemetry's
    /// default sampler. The statements are logged at Debug, unless the context gets its logger factory in
    /// <c>OnConfiguring</c>, after the relay's registration, or from an internal service provider.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    /// <exception cref="InvalidOperationException">A relay for this context has already been added.</exception>
    public static IServiceCollection AddKafkaOutboxRelay<TContext>(this IServiceCollection services, OutboxRelayOptions? options = null)
        where TContext : DbContext
    {
        options ??= new();
        options.Check();
        if (services.Any(static service => service.ServiceType == typeof(ContextRelays) && Equals(service.ServiceKey, typeof(TContext))))
        {
            throw new InvalidOperationException($"AddKafkaOutboxRelay<{typeof(TContext).Name}> was called twice. An outbox needs one relay in each instance.");
        }

        QuietStatements.Register(services, typeof(TContext));
        services.AddKeyedSingleton(typeof(TContext), (provider, _) => RelaysOf(provider, typeof(TContext), options));
        services.AddSingleton(static provider => provider.GetRequiredKeyedService<ContextRelays>(typeof(TContext)));
        return services.AddSingleton<IHostedService>(static provider => provider.GetRequiredKeyedService<ContextRelays>(typeof(TContext)));
    }

    /// <summary>
    /// Lists the databases of a context whose connection depends on its scope, such as one for each tenant. The relay, the health
    /// check and the inbox's clean-up then serve each of these, and no other.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="names">Called once, in a scope, when the host starts. The names appear in logs and metrics.</param>
    /// <param name="select">Prepares a new scope so that its context uses the named database.</param>
    public static IServiceCollection AddKafkaOutboxDatabases<TContext>(
        this IServiceCollection services, Func<IServiceProvider, IEnumerable<string>> names, Action<IServiceProvider, string> select)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(names);
        ArgumentNullException.ThrowIfNull(select);
        return services.AddKeyedSingleton(typeof(TContext), (provider, _) =>
        {
            using IServiceScope scope = provider.CreateScope();
            return new DatabaseList([.. names(scope.ServiceProvider)], select);
        });
    }

    /// <summary>
    /// Runs each handler in a transaction of its scope's context. The handler's changes, its outbox records and a note that the
    /// record was handled commit together, and a record that has a note is not handled again. Changes that the handler has not
    /// saved are saved for it.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The transaction begins after the service's filters have run, so a filter can select the tenant. The transaction
    /// is open while the handler runs. On SQLite, which has one writer, handlers therefore take turns. If two instances
    /// handle a record at once, both run the handler, and one commits.
    /// </para>
    /// <para>
    /// The context's own retries are off inside the transaction. The service's <c>Retries</c> repeat the whole attempt.
    /// If the database is down, the service pauses.
    /// </para>
    /// <para>
    /// Each instance removes expired notes every five minutes, from the context's database or from those that
    /// <see cref="AddKafkaOutboxDatabases"/> lists.
    /// </para>
    /// <para>
    /// The host does not start with a handler of batches, a <c>TransactionalProducer</c>, or a context that is not
    /// scoped.
    /// </para>
    /// </remarks>
    /// <param name="builder">A hosted consumer of single records, or a queue service.</param>
    /// <param name="context">The type of a scoped <see cref="DbContext"/> whose model calls <c>AddKafkaInbox</c>.</param>
    /// <param name="retention">How long a note is kept, and so how late a duplicate is recognized; 14 days if null.</param>
    public static ConsumerServiceBuilder<TKey, TValue> UseInbox<TKey, TValue>(
        this ConsumerServiceBuilder<TKey, TValue> builder, Type context, TimeSpan? retention = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!typeof(DbContext).IsAssignableFrom(context))
        {
            throw new ArgumentException($"{context} is not a DbContext.", nameof(context));
        }

        TimeSpan kept = retention ?? DatabaseInbox.DefaultRetention;
        ArgumentOutOfRangeException.ThrowIfLessThan(kept, TimeSpan.FromSeconds(1), nameof(retention));
        IServiceCollection services = builder.SetInbox(new DatabaseInbox(context, kept));
        QuietStatements.Register(services, context);

        // In first place, because only consumers with no other service between them stop together.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(
            provider => new InboxCleaner(provider, context, kept, LoggerOf(provider, context.Name))));
        return builder;
    }

    /// <summary>
    /// Checks the outbox of <typeparamref name="TContext"/>. The check reads the table, so it also works in instances
    /// that stand by or have no relay.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The check is degraded if a record is refused, if a record has waited longer than <paramref name="maxDelay"/>, or
    /// if a record has waited ten seconds while this instance's relay is failing. It is also degraded if the table
    /// cannot be read within ten seconds. It is unhealthy if this instance has a relay that is not running.
    /// </para>
    /// <para>Its data has <c>refused</c>, a count, and <c>delay</c>, the age of the oldest waiting record.</para>
    /// </remarks>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="name">Name of the check. If the default is taken, the context's name is appended to it.</param>
    /// <param name="maxDelay">How long a record may wait before it is overdue; 30 seconds if null.</param>
    /// <param name="tags">Tags for selecting checks.</param>
    public static IHealthChecksBuilder AddKafkaOutbox<TContext>(
        this IHealthChecksBuilder builder, string name = CheckName, TimeSpan? maxDelay = null, IEnumerable<string>? tags = null)
        where TContext : DbContext
    {
        QuietStatements.Register(builder.Services, typeof(TContext));
        builder.Services.Configure<HealthCheckServiceOptions>(checks => checks.Registrations.Add(new HealthCheckRegistration(
            name == CheckName && checks.Registrations.Any(static check => check.Name == CheckName) ? $"{name}-{typeof(TContext).Name}" : name,
            provider => CheckOf(provider, typeof(TContext), maxDelay ?? TimeSpan.FromSeconds(30)),
            failureStatus: null,
            tags)));
        return builder;
    }

    private static ContextRelays RelaysOf(IServiceProvider provider, Type context, OutboxRelayOptions options) => new(
        context,
        DatabaseList.Of(provider, context),
        database => new RelayService(
            database, options, DeclaredNames.Guard(ClientDefaults.Producer(provider, null), provider), LoggerOf(provider, database.Name)),
        LoggerOf(provider, context.Name));

    private static IHealthCheck CheckOf(IServiceProvider provider, Type context, TimeSpan maxDelay)
    {
        var relays = provider.GetKeyedService<ContextRelays>(context);
        TimeProvider time = provider.GetService<TimeProvider>() ?? TimeProvider.System;
        IHealthCheck Check(OutboxDatabase database) => new OutboxHealthCheck(database, relays?.Of(database), maxDelay, time);
        OutboxDatabase[] databases = DatabaseList.Of(provider, context);
        return databases is [{ Tenant: null } only]
            ? Check(only)
            : new DatabasesHealthCheck([.. databases.Select(database => (database.Name, Check(database)))]);
    }

    private static ILogger LoggerOf(IServiceProvider provider, string name) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger($"Barnabas.Client.Outbox.{name}");
}
