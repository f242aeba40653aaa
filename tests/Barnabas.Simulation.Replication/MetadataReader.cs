using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;

namespace Barnabas.Simulation.Replication;

/// <summary>Reads the metadata log for one life of a broker: in order, but late.</summary>
internal sealed class MetadataReader(SimulatedBroker broker, SimulatedCluster cluster, Random random, Action<MetadataChange> publish)
{
    private const int MostAtOnce = 4;

    private readonly MetadataReplay _replay = new();
    private int _next;
    private bool _isPlanned;

    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    public bool HasReadAll => _next == cluster.Controller.Log.Count;

    /// <summary>Publishes what the broker had read when it stopped, as one change.</summary>
    /// <param name="count">How many batches that are.</param>
    public void Start(int count)
    {
        while (_next < count)
        {
            Replay();
        }

        Image = _replay.Image;
        publish(WholeImage.AsChange(Image));
        Continue();
    }

    /// <summary>Reads on soon, if there is more.</summary>
    public void Continue()
    {
        if (!_isPlanned && _next < cluster.Controller.Log.Count)
        {
            _isPlanned = true;
            int most = cluster.Network.IsHealed || cluster.Network.IsCalm ? 20 : cluster.Settings.MetadataDelay;
            broker.In(1 + random.Next(2 * most) + broker.Disk.WriteMs(cluster.Events.Now), Read);
        }
    }

    private void Read()
    {
        _isPlanned = false;
        if (!cluster.Network.IsCut(cluster.Controller, broker))
        {
            for (int i = random.Next(MostAtOnce); i >= 0 && _next < cluster.Controller.Log.Count; i--)
            {
                if (Replay() is { } change)
                {
                    Image = change.Image;
                    publish(change);
                    broker.Observe();
                }
            }

            broker.Disk.MetadataRead = _next;
        }

        Continue();
    }

    private MetadataChange? Replay()
    {
        var batch = cluster.Controller.Log[_next++];
        return _replay.Replay(batch.Records, batch.BaseOffset, 1, batch.Time);
    }
}
