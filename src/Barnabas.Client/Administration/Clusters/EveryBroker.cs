using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Administration.Clusters;

/// <summary>Lists resources that are spread over the coordinators of all brokers. Stateless.</summary>
internal static class EveryBroker
{
    /// <summary>Queries each broker, and retries while one of its coordinators is loading.</summary>
    /// <exception cref="KafkaException">A broker has failed, so the list would be incomplete.</exception>
    public static async Task<IEnumerable<T>> ListAsync<T>(CallRunner runner, string name, Func<Ask<int, List<T>>, Task> list, CallOptions options, CancellationToken cancellation)
    {
        long known = runner.Cluster.View.Version;
        var brokers = await runner.RunAsync(
            new KeyedCall<int, int[]>(name, new AnyPlacement<int>(runner.Cluster), async ask =>
            {
                // If this is the client's first call, its view is fresh. A refresh would only add the back-off between two metadata requests.
                var view = runner.Cluster.View;
                if (view.Version == known || view.Brokers.IsEmpty)
                {
                    view = await runner.Cluster.RefreshAsync(ask.Cancellation).ConfigureAwait(false);
                }

                ask.Set(0, [.. view.Brokers.Keys]);
            }),
            options,
            cancellation).ConfigureAwait(false);
        var call = new KeyedCall<int, List<T>>(name, new BrokerPlacement<int>(runner.Cluster, static broker => broker), list)
        {
            AlsoRetries = static code => code is ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable,
        };
        return (await runner.RunAsync(call, brokers, options, cancellation).ConfigureAwait(false)).EnsureSuccess().Values.SelectMany(static listed => listed);
    }
}
