using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Registration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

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

        /// <summary>
        /// Runs a consumer that subscribes to topics, passes each record to a handler, and commits what has been handled. Add at least one handler to the
        /// result. <paramref name="service"/> has the options for concurrency, retries and dead letters. <c>group.id</c> is required.
        /// </summary>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaConsumerService<TKey, TValue>(
            ConsumerServiceOptions service, Func<ConsumerOptions, ConsumerOptions> configure) =>
            services.AddSingleRecordService<TKey, TValue>(service, null, (_, options) => configure(options));

        /// <inheritdoc cref="AddKafkaConsumerService{TKey, TValue}(IServiceCollection, ConsumerServiceOptions, Func{ConsumerOptions, ConsumerOptions})"/>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaConsumerService<TKey, TValue>(
            ConsumerServiceOptions service, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure) =>
            services.AddSingleRecordService<TKey, TValue>(service, null, configure);

        /// <inheritdoc cref="AddKafkaConsumerService{TKey, TValue}(IServiceCollection, ConsumerServiceOptions, Func{ConsumerOptions, ConsumerOptions})"/>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaConsumerService<TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration section, Func<ConsumerOptions, ConsumerOptions>? configure = null) =>
            services.AddSingleRecordService<TKey, TValue>(service, section, (_, options) => configure?.Invoke(options) ?? options);

        private IServiceCollection AddConsumerService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration? section, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure)
            where THandler : class, IRecordHandler<TKey, TValue>
        {
            services.TryAddScoped<THandler>();
            return services.AddService(service, section, configure, static factory => factory.ForBatches<THandler, TKey, TValue>());
        }

        private ConsumerServiceBuilder<TKey, TValue> AddSingleRecordService<TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration? section, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure)
        {
            var handlers = new HandlerTable<TKey, TValue>();
            return new(services.AddService(service, section, configure, factory => factory.ForSingleRecords(handlers)), handlers);
        }

        private IServiceCollection AddService(
            ConsumerServiceOptions service,
            IConfiguration? section,
            Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure,
            Func<ConsumerServiceFactory, IHostedService> create)
        {
            if (service.Name is not null)
            {
                services.AddKeyedSingleton(service.Name, static (_, _) => new ConsumerServiceControl());
            }

            return services.AddSingleton(
                provider => create(new(provider, service, () => configure(provider, ClientDefaults.HostedConsumer(provider, section)))));
        }
    }
}
