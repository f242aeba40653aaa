namespace Barnabas.Client.Sharing.Sessions;

/// <summary>A partition as the share APIs name it. A topic that is deleted and created again has another id.</summary>
internal readonly record struct PartitionId(Guid TopicId, int Index);
