using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Balancing;

/// <summary>
/// Drains, balances and cancels beside the brokers' loop, without announcing itself as a command would. Now and then it dies
/// between two requests, and starts again with other goals and no memory.
/// </summary>
internal sealed class SecondBalancer(Client client) : IBrokerRequests
{
    public const long Throttle = 4000;

    private int _requestsLeft;
    private bool _isKilled;

    public void Start() => client.Start(RunAsync);

    public void Kill()
    {
        _isKilled = true;
        _requestsLeft = 0;
    }

    public async Task<T> SendAsync<T>(int broker, ApiKey key, Func<short, IRequest<T>> request)
        where T : class, IResponse, IMessageType<T>, new()
    {
        // Most requests only read, and a death matters between those that write.
        _requestsLeft = key == ApiKey.IncrementalAlterConfigs && client.Chance(10) ? 0 : _requestsLeft;
        int node = broker == IBrokerRequests.AnyBroker ? client.AnyNode() : broker - 1;
        T? response = _requestsLeft-- > 0 ? await client.AskAsync(node, key, request) : null;
        return response ?? throw new BalancingException($"No response to {key}.", isRetriable: true);
    }

    private async Task RunAsync()
    {
        while (!_isKilled)
        {
            _requestsLeft = client.Random.Next(20, 200);
            var balancer = new Balancer(this, () => client.NowMs);
            Goals? goals = null;
            while (_requestsLeft > 0)
            {
                await client.PauseAsync(TimeSpan.FromSeconds(1));
                try
                {
                    ClusterSnapshot cluster = await balancer.Reader.ReadAsync();
                    goals ??= AnyGoals(cluster) with { Throttle = Throttle };
                    Round round = await balancer.StepAsync(cluster, goals);
                    round.Events.ForEach(remark => client.Log($"Balancer: {remark}"));
                }
                catch (BalancingException failure) when (failure.IsRetriable)
                {
                    client.Log($"Balancer: {failure.Message}");
                }
            }
        }
    }

    private Goals AnyGoals(ClusterSnapshot cluster)
    {
        int id = client.AnyNode() + 1;
        var drain = new Goals(Goal.Factor) { DrainedBroker = id };
        return client.Random.Next(6) switch
        {
            0 => new Goals { IsCancelling = true },
            1 => new Goals(),
            2 or 3 when cluster.Brokers.GetValueOrDefault(id) is { Disks: [var first, _] } => drain with { DrainedDirectory = first.Path },
            _ => drain,
        };
    }
}
