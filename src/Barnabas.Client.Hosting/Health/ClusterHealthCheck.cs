using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Health;

/// <summary>Checks that the cluster responds within the timeout of the check's registration. Thread-safe.</summary>
internal sealed class ClusterHealthCheck(IAdminClient admin) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var cluster = await admin.DescribeClusterAsync(cancellation: cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy(
                string.Create(CultureInfo.InvariantCulture, $"Cluster {cluster.ClusterId} answers; it has {cluster.Nodes.Length} brokers."));
        }
        catch (KafkaException e)
        {
            return new(context.Registration.FailureStatus, e.Message, e);
        }
        catch (OperationCanceledException e) when (cancellationToken.IsCancellationRequested)
        {
            return new(context.Registration.FailureStatus, "The cluster did not answer in time.", e);
        }
    }
}
