using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Administration.Clusters;

/// <summary>Lists resources that are spread over the coordinators of all brokers. Stateless.</summary>
internal static class EveryBroker
{
    /// <summary>Queries each broker, and retries while one of its coordinators is loading. Starts over if a broker leaves the cluster meanwhile.</summary>
    /// <exception cref="KafkaException">A broker has failed, so the list would be incomplete.</exception>
    public static async Task<IEnumerable<T>> ListAsync<T>(CallRunner runner, string name, Func<Ask<int, List<T>>, Task> list, CallOptions options, CancellationToken cancellation)
    {
        Func<CallOptions> remaining = runner.StartTimeout(options);
        while (true)
        {
            int[] brokers = await FindBrokersAsync(runner, name, options, cancellation).ConfigureAwait(false);
            bool hasOneLeft = false;
            var call = new KeyedCall<int, List<T>>(name, new BrokerPlacement<int>(runner.Cluster, static broker => broker), AskAsync)
            {
                AlsoRetries = static code => code is ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable,
            };
            var listed = (await runner.RunAsync(call, brokers, options, cancellation).ConfigureAwait(false)).EnsureSuccess();
            if (!hasOneLeft)
            {
                return listed.Values.SelectMany(static some => some);
            }

            // Its coordinators have moved, perhaps to brokers that had responded before.
            options = remaining();

            Task AskAsync(Ask<int, List<T>> ask)
            {
                if (runner.Cluster.View.Brokers is not { IsEmpty: false } current || current.ContainsKey(ask.Broker))
                {
                    return list(ask);
                }

                hasOneLeft = true;
                ask.Set(ask.Broker, []);
                return Task.CompletedTask;
            }
        }
    }

    private static Task<int[]> FindBrokersAsync(CallRunner runner, string name, CallOptions options, CancellationToken cancellation)
    {
        long known = runner.Cluster.View.Version;
        return runner.RunAsync(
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
            cancellation);
    }
}
