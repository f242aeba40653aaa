namespace Barnabas.Storage.Tiering.Stores;

/// <summary>A whole object, with the version that a conditional write can name.</summary>
internal sealed record StoredObject(ReadOnlyMemory<byte> Content, string Version);
