using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Registration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Consumers that run with the host. Each call adds one, so two calls make two members of a group.</summary>
public static class KafkaConsumerServiceExtensions
{
    extension(IServiceCollection services)
    {
        /// <summary>
        /// Runs a consumer that subscribes to topics, passes each batch to a handler, and then commits it. When the host stops, the current batch is finished
        /// and committed, and the consumer leaves its group. <c>group.id</c> is required; <c>enable.auto.commit</c> is always off, whatever the configuration
        /// says.
        /// </summary>
        public IServiceCollection AddKafkaConsumerService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, Func<ConsumerOptions, ConsumerOptions> configure)
            where THandler : class, IRecordHandler<TKey, TValue> =>
            services.AddConsumerService<THandler, TKey, TValue>(service, null, (_, options) => configure(options));

        /// <inheritdoc cref="AddKafkaConsumerService{THandler, TKey, TValue}(IServiceCollection, ConsumerServiceOptions, Func{ConsumerOptions, ConsumerOptions})"/>
        public IServiceCollection AddKafkaConsumerService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure)
            where THandler : class, IRecordHandler<TKey, TValue> =>
            services.AddConsumerService<THandler, TKey, TValue>(service, null, configure);

        /// <inheritdoc cref="AddKafkaConsumerService{THandler, TKey, TValue}(IServiceCollection, ConsumerServiceOptions, Func{ConsumerOptions, ConsumerOptions})"/>
        public IServiceCollection AddKafkaConsumerService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration section, Func<ConsumerOptions, ConsumerOptions>? configure = null)
            where THandler : class, IRecordHandler<TKey, TValue> =>
            services.AddConsumerService<THandler, TKey, TValue>(service, section, (_, options) => configure?.Invoke(options) ?? options);

        private IServiceCollection AddConsumerService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration? section, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure)
            where THandler : class, IRecordHandler<TKey, TValue>
        {
            services.TryAddScoped<THandler>();
            return services.AddSingleton<IHostedService>(provider => new ConsumerService<THandler, TKey, TValue>(
                () => configure(provider, ClientDefaults.HostedConsumer(provider, section)),
                options => new KafkaConsumer<TKey, TValue>(options),
                service,
                () => service.RebalanceListener?.Invoke(provider),
                () => service.TransactionalProducer?.Invoke(provider),
                provider.GetRequiredService<IServiceScopeFactory>(),
                provider.GetRequiredService<ILoggerFactory>().CreateLogger($"Barnabas.Client.Hosting.Consuming.{typeof(THandler).Name}")));
        }
    }
}
