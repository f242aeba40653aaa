using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// Builds <see cref="NodeMistake.AssumesReplicaStays"/> into a broker's process. After the response to AssignReplicasToDirs it waits until its metadata shows the
/// directories. The condition throws if a move has taken the replica away again, and it runs unguarded on the metadata loop until the waiter has woken up.
/// </summary>
internal sealed class CarelessWaits(Process process)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly List<Replica[]> _waits = [];
    private MetadataImage _image = MetadataImage.Empty;

    /// <summary>Makes a controller's handler report each response to AssignReplicasToDirs, with the id of the broker that gets it.</summary>
    public static IApiHandler Tap(IApiHandler handler, Action<int, AssignReplicasToDirsResponse> onResponse) =>
        handler.Key == ApiKey.AssignReplicasToDirs ? new TappedHandler(handler, onResponse) : handler;

    public void OnResponse(AssignReplicasToDirsResponse response)
    {
        Replica[] replicas =
        [
            .. from directory in response.Directories
               from topic in directory.Topics
               from partition in topic.Partitions
               where partition.ErrorCode == ErrorCode.None
               select new Replica(topic.TopicId, partition.PartitionIndex, directory.Id),
        ];

        // The first evaluation is not on the metadata loop, so its exception would only end the wait.
        if (!replicas.Any(replica => Find(replica)?.Replicas.Contains(process.Number) == false) && !AreShown(replicas))
        {
            _waits.Add(replicas);
            process.In(LongestWait, () => _waits.Remove(replicas));
        }
    }

    /// <summary>Runs on the metadata loop.</summary>
    public void OnImage(MetadataImage image)
    {
        _image = image;
        foreach (Replica[] replicas in _waits.Where(AreShown))
        {
            process.Post(() => _waits.Remove(replicas));
        }
    }

    private bool AreShown(Replica[] replicas) => replicas.All(replica => Find(replica)?.DirectoryOf(process.Number) == replica.Directory);

    private PartitionRegistration? Find(Replica replica) => _image.Topics.Partition(replica.TopicId, replica.Partition);

    private sealed record Replica(Guid TopicId, int Partition, Guid Directory);

    private sealed class TappedHandler(IApiHandler real, Action<int, AssignReplicasToDirsResponse> onResponse) : IApiHandler
    {
        public ApiKey Key => real.Key;

        public short LowestVersion => real.LowestVersion;

        public short HighestVersion => real.HighestVersion;

        public async ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
        {
            int broker = AssignReplicasToDirsRequest.Decode(body, context.ApiVersion).BrokerId;
            var response = await real.HandleAsync(context, body);
            onResponse(broker, (AssignReplicasToDirsResponse)response!);
            return response;
        }
    }
}
