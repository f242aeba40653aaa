namespace Barnabas.Storage.Tiering.Claims;

/// <summary>
/// The cluster that may write to a store. Clusters that were set up from one example share their id, so the id of
/// <c>__remote_log_metadata</c> belongs to it. That topic is also what knows the store's segments.
/// </summary>
internal sealed record StoreOwner(string ClusterId, Guid MetadataTopicId);
