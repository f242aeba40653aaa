using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Queues;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Members of share groups that run with the host. Each call adds one.</summary>
public static class KafkaQueueServiceExtensions
{
    extension(IServiceCollection services)
    {
        /// <summary>
        /// Runs a share consumer that passes each record of a queue to a handler. Returning accepts the record, and throwing releases it for another attempt.
        /// When the host stops, running handlers finish, and the consumer leaves its group. <c>group.id</c> is required; <c>share.acquire.mode</c> is always
        /// <c>record_limit</c>. Call <c>Handle</c> on the result.
        /// </summary>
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
            Dictionary<string, string> declared = [];
            StartDelay.Register(services);
            services.TryAddSingleton(static _ => new HostedGroups());
            services.AddSingleton(provider => QueueServiceFactory.Create(provider, service, section, handlers, declared, () => Options(provider)));
            return new(services, handlers) { Client = Options, GroupSettings = declared };

            ShareConsumerOptions Options(IServiceProvider provider) => configure(ClientDefaults.ShareConsumer(provider, section));
        }
    }
}
