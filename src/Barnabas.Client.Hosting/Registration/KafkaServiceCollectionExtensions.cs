using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// Registers Kafka clients in a container. Their options come from configuration sections with Kafka's dotted names, and from code, which takes precedence.
/// A client without <c>bootstrap.servers</c> uses the connection string that is named like its service key or its section, or else <c>kafka</c>.
/// Logging and time are the application's. Service keys allow several clients of the same types: inject one with <see cref="FromKeyedServicesAttribute"/>.
/// </summary>
public static class KafkaServiceCollectionExtensions
{
    extension(IServiceCollection services)
    {
        /// <summary>Adds properties that all clients share, such as <c>bootstrap.servers</c>. Each client ignores those that its kind does not have.</summary>
        public IServiceCollection AddKafkaDefaults(IConfiguration section) => services.AddSingleton(new SharedProperties(section));

        /// <summary>
        /// Adds a producer for the whole application, as <see cref="IKafkaProducer{TKey, TValue}"/>. It is flushed when the host stops, and closed with the
        /// container.
        /// </summary>
        public IServiceCollection AddKafkaProducer<TKey, TValue>(Func<ProducerOptions, ProducerOptions> configure, object? serviceKey = null) =>
            services.AddProducer<TKey, TValue>(null, (_, options) => configure(options), serviceKey);

        /// <inheritdoc cref="AddKafkaProducer{TKey, TValue}(IServiceCollection, Func{ProducerOptions, ProducerOptions}, object?)"/>
        public IServiceCollection AddKafkaProducer<TKey, TValue>(string? serviceKey = null) =>
            services.AddProducer<TKey, TValue>(null, static (_, options) => options, serviceKey);

        /// <inheritdoc cref="AddKafkaProducer{TKey, TValue}(IServiceCollection, Func{ProducerOptions, ProducerOptions}, object?)"/>
        public IServiceCollection AddKafkaProducer<TKey, TValue>(Func<IServiceProvider, ProducerOptions, ProducerOptions> configure, object? serviceKey = null) =>
            services.AddProducer<TKey, TValue>(null, configure, serviceKey);

        /// <inheritdoc cref="AddKafkaProducer{TKey, TValue}(IServiceCollection, Func{ProducerOptions, ProducerOptions}, object?)"/>
        public IServiceCollection AddKafkaProducer<TKey, TValue>(IConfiguration section, Func<ProducerOptions, ProducerOptions>? configure = null, object? serviceKey = null) =>
            services.AddProducer<TKey, TValue>(section, (_, options) => configure?.Invoke(options) ?? options, serviceKey);

        /// <summary>
        /// Adds consumers, as <see cref="IKafkaConsumer{TKey, TValue}"/>. Each injection creates a new one, because a consumer serves only one user. It is
        /// closed with its scope.
        /// </summary>
        public IServiceCollection AddKafkaConsumer<TKey, TValue>(Func<ConsumerOptions, ConsumerOptions> configure, object? serviceKey = null) =>
            services.AddConsumer<TKey, TValue>(null, (_, options) => configure(options), serviceKey);

        /// <inheritdoc cref="AddKafkaConsumer{TKey, TValue}(IServiceCollection, Func{ConsumerOptions, ConsumerOptions}, object?)"/>
        public IServiceCollection AddKafkaConsumer<TKey, TValue>(Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure, object? serviceKey = null) =>
            services.AddConsumer<TKey, TValue>(null, configure, serviceKey);

        /// <inheritdoc cref="AddKafkaConsumer{TKey, TValue}(IServiceCollection, Func{ConsumerOptions, ConsumerOptions}, object?)"/>
        public IServiceCollection AddKafkaConsumer<TKey, TValue>(IConfiguration section, Func<ConsumerOptions, ConsumerOptions>? configure = null, object? serviceKey = null) =>
            services.AddConsumer<TKey, TValue>(section, (_, options) => configure?.Invoke(options) ?? options, serviceKey);

        /// <summary>Adds an admin client for the whole application, as <see cref="IAdminClient"/>. It is closed with the container.</summary>
        public IServiceCollection AddKafkaAdmin(Func<AdminOptions, AdminOptions>? configure = null, object? serviceKey = null) =>
            services.AddAdmin(null, (_, options) => configure?.Invoke(options) ?? options, serviceKey);

        /// <inheritdoc cref="AddKafkaAdmin(IServiceCollection, Func{AdminOptions, AdminOptions}?, object?)"/>
        public IServiceCollection AddKafkaAdmin(Func<IServiceProvider, AdminOptions, AdminOptions> configure, object? serviceKey = null) =>
            services.AddAdmin(null, configure, serviceKey);

        /// <inheritdoc cref="AddKafkaAdmin(IServiceCollection, Func{AdminOptions, AdminOptions}?, object?)"/>
        public IServiceCollection AddKafkaAdmin(IConfiguration section, Func<AdminOptions, AdminOptions>? configure = null, object? serviceKey = null) =>
            services.AddAdmin(section, (_, options) => configure?.Invoke(options) ?? options, serviceKey);

        /// <summary>
        /// Creates the topics that are missing before the host starts its services, in the cluster of the application's defaults.
        /// During an outage the host starts without them, and keeps trying. An existing topic that differs causes a warning.
        /// </summary>
        public IServiceCollection AddKafkaTopics(params IEnumerable<NewTopic> topics) => services.AddKafkaTopics(topics, static options => options);

        /// <summary>Creates the topics that are missing when the host starts, with connection settings from code.</summary>
        public IServiceCollection AddKafkaTopics(IEnumerable<NewTopic> topics, Func<AdminOptions, AdminOptions> configure)
        {
            ArgumentNullException.ThrowIfNull(configure);
            DeclaredTopics.Register(services, topics, provider => configure(ClientDefaults.Admin(provider, null)));
            return services;
        }

        private IServiceCollection AddProducer<TKey, TValue>(IConfiguration? section, Func<IServiceProvider, ProducerOptions, ProducerOptions> configure, object? serviceKey)
        {
            services.AddKeyedSingleton<IKafkaProducer<TKey, TValue>>(
                serviceKey,
                (provider, _) => new KafkaProducer<TKey, TValue>(
                    DeclaredNames.Guard(configure(provider, ClientDefaults.Producer(provider, section, serviceKey)), provider)));
            services.AddSingleton<IHostedProducer>(provider => new HostedProducer<TKey, TValue>(provider.GetRequiredKeyedService<IKafkaProducer<TKey, TValue>>(serviceKey), serviceKey));
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, ProducerLifetime>());
            return services;
        }

        private IServiceCollection AddConsumer<TKey, TValue>(IConfiguration? section, Func<IServiceProvider, ConsumerOptions, ConsumerOptions> configure, object? serviceKey) =>
            services.AddKeyedTransient<IKafkaConsumer<TKey, TValue>>(
                serviceKey, (provider, _) => new KafkaConsumer<TKey, TValue>(configure(provider, ClientDefaults.Consumer(provider, section, serviceKey))));

        private IServiceCollection AddAdmin(IConfiguration? section, Func<IServiceProvider, AdminOptions, AdminOptions> configure, object? serviceKey) =>
            services.AddKeyedSingleton<IAdminClient>(
                serviceKey, (provider, _) => new AdminClient(configure(provider, ClientDefaults.Admin(provider, section, serviceKey))));
    }
}
