using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

public static partial class KafkaConsumerServiceExtensions
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    extension(IServiceCollection services)
    {
        /// <summary>The earlier form of <c>AddKafkaConsumerService(...).HandleBatches&lt;THandler&gt;()</c>.</summary>
        [EditorBrowsable(EditorBrowsableState.Never)]
        public IServiceCollection AddKafkaConsumerService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, Func<ConsumerOptions, ConsumerOptions> configure)
            where THandler : class, IRecordHandler<TKey, TValue> =>
            AddHandler<THandler, TKey, TValue>(services, services.AddKafkaConsumerService<TKey, TValue>(service, configure));

        /// <summary>The earlier form of <c>AddKafkaConsumerService(...).HandleBatches&lt;THandler&gt;()</c>.</summary>
        [EditorBrowsable(EditorBrowsableState.Never)]
        public IServiceCollection AddKafkaConsumerService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure)
            where THandler : class, IRecordHandler<TKey, TValue> =>
            AddHandler<THandler, TKey, TValue>(services, services.AddKafkaConsumerService<TKey, TValue>(service, configure));

        /// <summary>The earlier form of <c>AddKafkaConsumerService(...).HandleBatches&lt;THandler&gt;()</c>.</summary>
        [EditorBrowsable(EditorBrowsableState.Never)]
        public IServiceCollection AddKafkaConsumerService<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
            ConsumerServiceOptions service, IConfiguration section, Func<ConsumerOptions, ConsumerOptions>? configure = null)
            where THandler : class, IRecordHandler<TKey, TValue> =>
            AddHandler<THandler, TKey, TValue>(services, services.AddKafkaConsumerService<TKey, TValue>(service, section, configure));
    }

    private static IServiceCollection AddHandler<[DynamicallyAccessedMembers(Constructors)] THandler, TKey, TValue>(
        IServiceCollection services, ConsumerServiceBuilder<TKey, TValue> builder)
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        services.TryAddScoped<THandler>();
        builder.HandleBatches(
            typeof(THandler).Name, static scope => new RecordHandlerAdapter<TKey, TValue>(scope.GetRequiredService<THandler>()));
        return services;
    }
}
