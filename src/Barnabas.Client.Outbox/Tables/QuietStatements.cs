using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>
/// Logs our own polls at Debug instead of Information, and the application's statements as they are. It tells them apart by
/// the flow of execution, because both use the same options, and from a pool even the same contexts. Thread-safe.
/// </summary>
internal sealed class QuietStatements(ILoggerFactory inner) : ILoggerFactory
{
    private static readonly AsyncLocal<bool> IsOurs = new();

    /// <summary>An open generic, because tests that replace a context's database expect its configuration to be the only one.</summary>
    private static readonly ServiceDescriptor Descriptor =
        ServiceDescriptor.Singleton(typeof(IDbContextOptionsConfiguration<>), typeof(Configuration<>));

    /// <summary>Lasts until the calling asynchronous method returns.</summary>
    public static void Begin() => IsOurs.Value = true;

    public static void Register(IServiceCollection services, Type context)
    {
        services.AddSingleton(new PolledContext(context));

        // Last, so that it finds the logger factory of this context's registration.
        services.Remove(Descriptor);
        services.Add(Descriptor);
    }

    public ILogger CreateLogger(string categoryName)
    {
        ILogger logger = inner.CreateLogger(categoryName);
        return categoryName == DbLoggerCategory.Database.Command.Name ? new CommandLogger(logger) : logger;
    }

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The application owns the inner factory.
    }

    private sealed record PolledContext(Type Type);

    private sealed class Configuration<TContext>(IEnumerable<PolledContext> polled) : IDbContextOptionsConfiguration<TContext>
        where TContext : DbContext
    {
        private static readonly bool ConfiguresItself = typeof(TContext)
            .GetMethod("OnConfiguring", BindingFlags.Instance | BindingFlags.NonPublic, [typeof(DbContextOptionsBuilder)])?.DeclaringType != typeof(DbContext);

        public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder)
        {
            if (!polled.Any(static context => context.Type == typeof(TContext)))
            {
                return;
            }

            // A context with its own internal service provider must not be given a logger factory. OnConfiguring may set one later.
            var core = optionsBuilder.Options.FindExtension<CoreOptionsExtension>();
            bool hasOwnServices = ConfiguresItself || core?.InternalServiceProvider is not null
                || serviceProvider.GetService<IServiceProviderIsService>()?.IsService(typeof(IDatabaseProvider)) == true;
            if (!hasOwnServices && (core?.LoggerFactory ?? serviceProvider.GetService<ILoggerFactory>()) is { } logging)
            {
                optionsBuilder.UseLoggerFactory(new QuietStatements(logging));
            }
            else if (ConfiguresItself && core is { ApplicationServiceProvider: { } application, InternalServiceProvider: null })
            {
                optionsBuilder.UseApplicationServiceProvider(new QuietServices(application));
            }
        }
    }

    /// <summary>A context that is given no logger factory takes the application's.</summary>
    private sealed class QuietServices(IServiceProvider inner) : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType)
        {
            object? service = inner.GetService(serviceType);
            return serviceType == typeof(ILoggerFactory) && service is ILoggerFactory logging ? new QuietStatements(logging) : service;
        }

        public object? GetKeyedService(Type serviceType, object? serviceKey) => inner.GetKeyedService(serviceType, serviceKey);

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) => inner.GetRequiredKeyedService(serviceType, serviceKey);
    }

    private sealed class CommandLogger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            inner.Log(logLevel == LogLevel.Information && IsOurs.Value ? LogLevel.Debug : logLevel, eventId, state, exception, formatter);
    }
}
