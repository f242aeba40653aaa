using Barnabas.Client.Administration;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Registration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Health checks for applications that use Kafka.</summary>
public static class KafkaHealthCheckExtensions
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    extension(IHealthChecksBuilder builder)
    {
        /// <summary>
        /// Checks that the cluster responds. Uses the application's <see cref="IAdminClient"/>, or adds one with the default options if there is none.
        /// </summary>
        /// <param name="name">Name of the check.</param>
        /// <param name="serviceKey">Service key of the admin client.</param>
        /// <param name="failureStatus">Status to report if the cluster does not respond; unhealthy if null.</param>
        /// <param name="tags">Tags for selecting checks.</param>
        /// <param name="timeout">How long the cluster may take to respond; ten seconds if null.</param>
        public IHealthChecksBuilder AddKafka(
            string name = "kafka", object? serviceKey = null, HealthStatus? failureStatus = null, IEnumerable<string>? tags = null, TimeSpan? timeout = null)
        {
            builder.Services.TryAddKeyedSingleton<IAdminClient>(serviceKey, static (provider, key) => new AdminClient(ClientDefaults.Admin(provider, null, key)));
            return builder.Add(new(name, provider => new ClusterHealthCheck(provider.GetRequiredKeyedService<IAdminClient>(serviceKey)), failureStatus, tags, timeout ?? DefaultTimeout));
        }

        /// <summary>Checks the hosted consumers and queue services: degraded while one of them makes no progress, unhealthy if one is not running.</summary>
        /// <remarks>
        /// Each instance judges only its own partitions. The start of each stall is also logged as a warning.
        /// </remarks>
        /// <param name="name">Name of the check.</param>
        /// <param name="failureStatus">Status to report if a consumer is not running; unhealthy if null.</param>
        /// <param name="tags">Tags for selecting checks.</param>
        public IHealthChecksBuilder AddKafkaConsumers(string name = "kafka-consumers", HealthStatus? failureStatus = null, IEnumerable<string>? tags = null) =>
            builder.Add(new(name, static provider => new ConsumersHealthCheck(provider.GetServices<IHostedService>()), failureStatus, tags));
    }
}
