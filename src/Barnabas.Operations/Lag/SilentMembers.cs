using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Lag;

/// <summary>
/// The members of a group whose heartbeats are overdue. Their partitions wait for them, and not for a record. Immutable.
/// </summary>
internal sealed class SilentMembers
{
    private readonly ILookup<TopicPartition, ConsumerGroupMember> _owners;

    public SilentMembers(IEnumerable<ConsumerGroupMember> members)
    {
        All = [.. members.Where(static member => member.Silence > TimeSpan.Zero)];
        _owners = All.SelectMany(static member => member.Assignment, static (member, id) => (Member: member, Id: id))
            .ToLookup(static pair => pair.Id, static pair => pair.Member);
    }

    public IReadOnlyList<ConsumerGroupMember> All { get; }

    /// <summary>For a group that was described again after a wait. A silent member that is gone by then still explains the wait.</summary>
    public static SilentMembers Of(IEnumerable<ConsumerGroupMember> earlier, IEnumerable<ConsumerGroupMember> later) =>
        new(later.UnionBy(earlier, static member => member.MemberId));

    /// <summary>The member's client and host, and its instance id if it has one.</summary>
    public static string NameOf(ConsumerGroupMember member)
    {
        string instance = member.InstanceId is { } id ? $" (instance {id})" : "";
        return HistoryText.Printable($"{LogBoundsLookup.NameOf(member)} at {member.Host.TrimStart('/')}{instance}");
    }

    public static string Explain(ConsumerGroupMember member) =>
        $"{NameOf(member)} has sent no heartbeat for {(long?)member.Silence?.TotalSeconds} s, and may have died. "
        + "It keeps its partitions until its session ends";

    /// <summary>Null unless a silent member has the partition.</summary>
    public ConsumerGroupMember? OwnerOf(TopicPartition partition) => _owners[partition].FirstOrDefault();
}
