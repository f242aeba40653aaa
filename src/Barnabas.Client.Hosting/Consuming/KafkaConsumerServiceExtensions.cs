using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Registration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Consumers that run with the host. Each call adds one, so two calls make two members of a group.</summary>
public static class KafkaConsumerServiceExtensions
{
    extension(IServiceCollection services)
    {
        /// <summary>
        /// Runs a consumer that subscribes to topics, passes their records to handlers, and commits what has been handled.
        /// Call <c>Handle</c> or <c>HandleBatches</c> on the result. When the host stops, running handlers finish, and the
        /// consumer leaves its group. <c>group.id</c> is required, and <c>enable.auto.commit</c> is always off.
        /// </summary>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaConsumerService<TKey, TValue>(
            ConsumerServiceOptions service, Func<ConsumerOptions, ConsumerOptions> configure) =>
            services.AddService<TKey, TValue>(service, null, (_, options) => configure(options));

        /// <inheritdoc cref="AddKafkaConsumerService{TKey, TValue}(IServiceCollection, ConsumerServiceOptions, Func{ConsumerOptions, ConsumerOptions})"/>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaConsumerService<TKey, TValue>(
            ConsumerServiceOptions service, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure) =>
            services.AddService<TKey, TValue>(service, null, configure);

        /// <inheritdoc cref="AddKafkaConsumerService{TKey, TValue}(IServiceCollection, ConsumerServiceOptions, Func{ConsumerOptions, ConsumerOptions})"/>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaConsumerService<TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration section, Func<ConsumerOptions, ConsumerOptions>? configure = null) =>
            services.AddService<TKey, TValue>(service, section, (_, options) => configure?.Invoke(options) ?? options);

        private ConsumerServiceBuilder<TKey, TValue> AddService<TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration? section, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure)
        {
            if (service.Name is not null)
            {
                services.AddKeyedSingleton(service.Name, static (_, _) => new ConsumerServiceControl());
            }

            var handlers = new HandlerTable<TKey, TValue>();
            services.TryAddSingleton(static _ => new HostedGroups());
            services.AddSingleton(provider => new ConsumerServiceFactory(provider, service, section, () => Options(provider)).Create(handlers));
            return new(services, handlers) { Client = Options };

            ConsumerOptions Options(IServiceProvider provider) => configure(provider, ClientDefaults.HostedConsumer(provider, section));
        }
    }
}
