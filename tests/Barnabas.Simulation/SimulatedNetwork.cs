using Barnabas.Raft.Consensus;

namespace Barnabas.Simulation;

/// <summary>Delays, loses, doubles and reorders messages, and has links that are cut in one direction or both.</summary>
internal sealed class SimulatedNetwork(Cluster cluster, Random random)
{
    private readonly HashSet<(int From, int To)> _cut = [];

    /// <summary>No more loss, doubling or cut links.</summary>
    public bool IsHealed { get; private set; }

    public void Cut(int from, int to) => _cut.Add((from, to));

    public void Restore() => _cut.Clear();

    public void Heal()
    {
        Restore();
        IsHealed = true;
    }

    public void Send(SimulatedNode sender, SendRequest send)
    {
        SimulatedNode receiver = cluster.Nodes[send.NodeId];
        var token = new Return(sender, sender.Life, send.RequestId);
        int copies = !IsHealed && random.NextDouble() < cluster.Settings.Doubling ? 2 : 1;
        for (int copy = 0; copy < copies; copy++)
        {
            Deliver(sender, receiver, () =>
            {
                if (receiver.IsRunning)
                {
                    receiver.Do((machine, now) => machine.OnRequest(now, token, Falsify(send.Request, machine)));
                }
                else
                {
                    Deliver(receiver, sender, () => OnSender(token, (machine, now) => machine.OnFailure(now, receiver.Id, send.RequestId)));
                }
            });
        }
    }

    public void Answer(SimulatedNode sender, object token, QuorumResponse response)
    {
        if (token is not Return back)
        {
            // Whoever changes the voters looks for the outcome himself.
            return;
        }

        Deliver(sender, back.Node, () => OnSender(back, (machine, now) => machine.OnResponse(now, sender.Id, back.RequestId, back.Node.Compare(response, sender))));
    }

    private static void OnSender(Return back, Action<QuorumMachine, long> input)
    {
        if (back.Node.Life == back.Life)
        {
            back.Node.Do(input);
        }
    }

    private void Deliver(SimulatedNode from, SimulatedNode to, Action arrival)
    {
        bool isLost = !IsHealed && random.NextDouble() < cluster.Settings.Loss;
        // Most messages take about the average, and a few take many times as long.
        long delay = (long)(-Math.Log(1 - random.NextDouble()) * cluster.Settings.MeanDelay);
        if (!isLost && !_cut.Contains((from.Id, to.Id)))
        {
            cluster.Events.In(delay, arrival);
        }
    }

    private QuorumRequest Falsify(QuorumRequest request, QuorumMachine receiver) => (cluster.Sabotage, request) switch
    {
        (Sabotage.SkipEpochCheck, _) when request.Epoch < receiver.Leader.Epoch => request with { Epoch = receiver.Leader.Epoch },
        (Sabotage.IgnoreLogOfCandidate, VoteRequest vote) => vote with { LogEnd = receiver.Log.End },
        _ => request,
    };

    private sealed record Return(SimulatedNode Node, int Life, long RequestId);
}
