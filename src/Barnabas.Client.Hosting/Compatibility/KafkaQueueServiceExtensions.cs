using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

public static partial class KafkaQueueServiceExtensions
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    extension(IServiceCollection services)
    {
        /// <summary>The earlier form of <c>AddKafkaQueueService(...).Handle&lt;THandler&gt;()</c>.</summary>
        [EditorBrowsable(EditorBrowsableState.Never)]
        public IServiceCollection AddKafkaQueueService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            QueueServiceOptions service, Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null)
            where THandler : class, ISingleRecordHandler<TKey, TValue>
        {
            services.AddKafkaQueueService<TKey, TValue>(service, configure).Handle<THandler>();
            return services;
        }

        /// <summary>The earlier form of <c>AddKafkaQueueService(...).Handle&lt;THandler&gt;()</c>.</summary>
        [EditorBrowsable(EditorBrowsableState.Never)]
        public IServiceCollection AddKafkaQueueService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            QueueServiceOptions service, IConfiguration section, Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null)
            where THandler : class, ISingleRecordHandler<TKey, TValue>
        {
            services.AddKafkaQueueService<TKey, TValue>(service, section, configure).Handle<THandler>();
            return services;
        }
    }
}
