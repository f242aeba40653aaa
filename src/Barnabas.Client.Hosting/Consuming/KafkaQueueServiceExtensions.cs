using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Queues;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Members of share groups that run with the host. Each call adds one.</summary>
public static class KafkaQueueServiceExtensions
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    extension(IServiceCollection services)
    {
        /// <summary>
        /// Runs a share consumer that passes each record of a queue to a handler. Returning accepts the record, and throwing releases it for another attempt.
        /// When the host stops, running handlers finish, and the consumer leaves its group. <c>group.id</c> is required; <c>share.acquire.mode</c> is always
        /// <c>record_limit</c>.
        /// </summary>
        public IServiceCollection AddKafkaQueueService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            QueueServiceOptions service, Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null)
            where THandler : class, ISingleRecordHandler<TKey, TValue>
        {
            services.AddKafkaQueueService<TKey, TValue>(service, configure).Handle<THandler>();
            return services;
        }

        /// <summary>Runs a queue service with one handler, and takes the consumer's properties from a section of the configuration.</summary>
        public IServiceCollection AddKafkaQueueService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            QueueServiceOptions service, IConfiguration section, Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null)
            where THandler : class, ISingleRecordHandler<TKey, TValue>
        {
            services.AddKafkaQueueService<TKey, TValue>(service, section, configure).Handle<THandler>();
            return services;
        }

        /// <summary>Runs a queue service whose handlers are delegates, or depend on the type of the value. Add at least one to the result.</summary>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaQueueService<TKey, TValue>(
            QueueServiceOptions service, Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null) =>
            services.AddQueueService<TKey, TValue>(service, null, configure);

        /// <summary>Runs a queue service with the consumer's properties from a section of the configuration. Add at least one handler to the result.</summary>
        public ConsumerServiceBuilder<TKey, TValue> AddKafkaQueueService<TKey, TValue>(
            QueueServiceOptions service, IConfiguration section, Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null) =>
            services.AddQueueService<TKey, TValue>(service, section, configure);

        private ConsumerServiceBuilder<TKey, TValue> AddQueueService<TKey, TValue>(
            QueueServiceOptions service, IConfiguration? section, Func<ShareConsumerOptions, ShareConsumerOptions>? configure)
        {
            ArgumentNullException.ThrowIfNull(service);
            configure ??= static options => options;
            var handlers = new HandlerTable<TKey, TValue>();
            services.AddSingleton(
                provider => QueueServiceFactory.Create(provider, service, handlers, () => configure(ClientDefaults.ShareConsumer(provider, section))));
            return new(services, handlers);
        }
    }
}
