namespace Barnabas.Coordination.Groups.Foreign;

/// <summary>The key of a record of a share or Streams group. <paramref name="MemberId"/> is null in records about the whole group.</summary>
internal readonly record struct ForeignKey(GroupType GroupType, string GroupId, short RecordType, string? MemberId = null);
