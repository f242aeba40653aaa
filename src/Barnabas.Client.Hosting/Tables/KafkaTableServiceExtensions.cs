using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Hosting.Tables;
using Barnabas.Client.Tables;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Tables that run with the host, and their health check.</summary>
public static class KafkaTableServiceExtensions
{
    extension(IServiceCollection services)
    {
        /// <summary>
        /// Adds a <see cref="KafkaTable{TKey, TValue}"/> for the whole application. The host starts its services once the table
        /// is ready, and stops if the table fails. The table is disposed with the container, so services can use it while they stop.
        /// It takes part in the transactions of the host's exactly-once services.
        /// </summary>
        /// <param name="topic">The compacted topic.</param>
        /// <param name="configure">Changes the consumer's options, which begin as the application's defaults.</param>
        /// <param name="options">Null for the defaults.</param>
        /// <param name="serviceKey">Tells several tables of the same types apart.</param>
        /// <exception cref="ClientConfigurationException">There is a table with these types and this key already.</exception>
        public IServiceCollection AddKafkaTable<TKey, TValue>(
            string topic, Func<ConsumerOptions, ConsumerOptions>? configure = null, KafkaTableOptions? options = null, object? serviceKey = null)
            where TKey : notnull =>
            services.AddTable<TKey, TValue>(topic, null, (_, consumer) => configure?.Invoke(consumer) ?? consumer, options, serviceKey);

        /// <summary>Adds a table whose consumer's options depend on other services.</summary>
        public IServiceCollection AddKafkaTable<TKey, TValue>(
            string topic,
            Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure,
            KafkaTableOptions? options = null,
            object? serviceKey = null)
            where TKey : notnull =>
            services.AddTable<TKey, TValue>(topic, null, configure, options, serviceKey);

        /// <summary>Adds a table whose consumer has a configuration section of its own.</summary>
        public IServiceCollection AddKafkaTable<TKey, TValue>(
            string topic,
            IConfiguration section,
            Func<ConsumerOptions, ConsumerOptions>? configure = null,
            KafkaTableOptions? options = null,
            object? serviceKey = null)
            where TKey : notnull =>
            services.AddTable<TKey, TValue>(topic, section, (_, consumer) => configure?.Invoke(consumer) ?? consumer, options, serviceKey);

        private IServiceCollection AddTable<TKey, TValue>(
            string topic,
            IConfiguration? section,
            Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure,
            KafkaTableOptions? options,
            object? serviceKey)
            where TKey : notnull
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(topic);
            if (services.Any(service => service.ServiceType == typeof(KafkaTable<TKey, TValue>) && Equals(service.ServiceKey, serviceKey)))
            {
                throw new ClientConfigurationException(
                    $"The table of {topic} has the same types as another table. Give each a serviceKey of its own.");
            }

            KafkaTableOptions chosen = options ?? new KafkaTableOptions();
            services.AddKeyedSingleton(serviceKey, (provider, _) =>
                new KafkaTable<TKey, TValue>(topic, configure(provider, ClientDefaults.Consumer(provider, section, serviceKey)), chosen));
            services.AddSingleton(provider => provider.GetRequiredKeyedService<KafkaTable<TKey, TValue>>(serviceKey).Shared);
            return services.AddSingleton<IHostedService>(
                provider => TableService.Of(provider.GetRequiredKeyedService<KafkaTable<TKey, TValue>>(serviceKey), chosen, provider));
        }
    }

    extension(IHealthChecksBuilder builder)
    {
        /// <summary>
        /// Checks the application's tables: unhealthy while one is not ready or has failed, and degraded while one has another
        /// <see cref="KafkaTableStatus.Problem"/>, such as having fallen behind.
        /// </summary>
        /// <param name="name">Name of the check.</param>
        /// <param name="failureStatus">Status to report if a table is not ready; unhealthy if null.</param>
        /// <param name="tags">Tags for selecting checks.</param>
        public IHealthChecksBuilder AddKafkaTables(
            string name = "kafka-tables", HealthStatus? failureStatus = null, IEnumerable<string>? tags = null) =>
            builder.Add(new HealthCheckRegistration(
                name, static provider => new TablesHealthCheck(provider.GetServices<IHostedService>()), failureStatus, tags));
    }
}
