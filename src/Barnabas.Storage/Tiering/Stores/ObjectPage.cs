namespace Barnabas.Storage.Tiering.Stores;

/// <summary>A part of a listing, in no particular order. <paramref name="Continuation"/> is null on the last page.</summary>
internal sealed record ObjectPage(IReadOnlyList<ListedObject> Objects, string? Continuation);

/// <summary>An object in a listing. Its time is in milliseconds since the epoch, by the store's clock.</summary>
internal readonly record struct ListedObject(string Key, long Size, long LastModifiedMs);
