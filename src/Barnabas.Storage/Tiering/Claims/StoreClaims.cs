using System.Buffers;
using System.Text.Json;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Claims;

/// <summary>Reads and writes the object that names the owner of a store. Stateless.</summary>
internal static class StoreClaims
{
    public const string Key = "_barnabas/owner.json";

    private const int Format = 1;
    private const int MaxBytes = 64 * 1024;

    /// <summary>
    /// How long the owner may begin to write or delete after it has begun to read its claim. Restores of all releases
    /// wait this out, so it must never grow.
    /// </summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    /// <summary>Returns null if the store has no owner.</summary>
    /// <exception cref="ObjectStoreException">The store failed, or the object cannot be read.</exception>
    public static async Task<(StoreOwner Owner, string Version)?> ReadAsync(IObjectStore store, CancellationToken cancellation) =>
        await store.GetAsync(Key, MaxBytes, cancellation).ConfigureAwait(false) is { } stored
            ? (Parse(stored.Content, store.Location), stored.Version)
            : null;

    /// <summary>Returns false if the object has changed since it had <paramref name="expectedVersion"/>, which is null for none.</summary>
    public static Task<bool> TryWriteAsync(IObjectStore store, StoreOwner owner, string? expectedVersion, CancellationToken cancellation)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteNumber("format", Format);
            json.WriteString("clusterId", owner.ClusterId);
            json.WriteString("metadataTopicId", KafkaUuid.ToText(owner.MetadataTopicId));
            json.WriteEndObject();
        }

        return store.TryPutAsync(Key, bytes.WrittenMemory, expectedVersion, cancellation);
    }

    private static StoreOwner Parse(ReadOnlyMemory<byte> content, string location)
    {
        try
        {
            var root = JsonElement.Parse(TextFile.WithoutMark(content.Span));
            int format = root.GetProperty("format").GetInt32();
            return format == Format
                ? new StoreOwner(root.GetProperty("clusterId").GetString() ?? "", KafkaUuid.Parse(root.GetProperty("metadataTopicId").GetString()))
                : throw new ObjectStoreException(StoreFault.Unreadable, $"{Key} in {location} has format {format}, which needs a later release of Barnabas.");
        }
        catch (Exception failure) when (failure is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            string message = $"{Key} in {location} is damaged. If no other cluster uses this store, delete that object.";
            throw new ObjectStoreException(StoreFault.Unreadable, message, failure);
        }
    }
}
