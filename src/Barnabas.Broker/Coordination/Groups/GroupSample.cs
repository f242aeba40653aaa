using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Broker.Groups;

/// <summary>A copy of what the metrics need of a group, for use outside its coordinator. Immutable.</summary>
internal readonly record struct GroupSample(string Id, int Members, int Epoch)
{
    /// <summary>Runs on the shard's loop.</summary>
    public static GroupSample Of(Group group)
    {
        var (members, epoch) = group switch
        {
            ClassicGroup classic => (classic.Members.Count, classic.Generation),
            ConsumerGroup consumers => (consumers.Members.Count, consumers.Epoch),
            ShareGroup shares => (shares.Members.Count, shares.Epoch),
            StreamsGroup streams => (streams.Members.Count, streams.Epoch),
            _ => (0, 0),
        };
        return new(group.Id, members, epoch);
    }
}
