using Barnabas.Broker.Backups;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Leaves each replica on its broker, or gives it to the emptiest if that one is gone. Used for one plan.</summary>
internal sealed class ReplicaPlacement
{
    private readonly Dictionary<int, int> _load;
    private int _turn;

    public ReplicaPlacement(IEnumerable<SavedTopic> topics, IEnumerable<int> brokers)
    {
        _load = brokers.ToDictionary(static id => id, static _ => 0);
        var replicas = topics.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.Replicas);
        foreach (int id in replicas.Where(_load.ContainsKey))
        {
            _load[id]++;
        }
    }

    /// <summary>Returns fewer replicas if there are too few brokers.</summary>
    public List<int> Place(IReadOnlyList<int> old)
    {
        List<int> placed = [];
        foreach (int id in old)
        {
            if (_load.ContainsKey(id))
            {
                placed.Add(id);
            }
            else if (_load.Keys.Except(old).Except(placed).ToArray() is [_, ..] free)
            {
                // The first is the preferred leader, which would be the same for all partitions if ties went to the lowest id.
                int turn = placed.Count == 0 ? _turn++ : 0;
                int least = free.Min(broker => _load[broker]);
                int[] emptiest = [.. free.Where(broker => _load[broker] == least).Order()];
                placed.Add(emptiest[turn % emptiest.Length]);
                _load[placed[^1]]++;
            }
        }

        return placed;
    }
}
