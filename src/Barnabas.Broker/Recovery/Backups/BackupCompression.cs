using System.IO.Compression;
using System.Text.Json;

namespace Barnabas.Broker.Backups;

/// <summary>Large restore points are stored with gzip. Pure.</summary>
internal static class BackupCompression
{
    private const int MaxPlainBytes = 24 * 1024;

    public static byte[] CompressIfLarge(byte[] json)
    {
        if (json.Length <= MaxPlainBytes)
        {
            return json;
        }

        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal))
        {
            gzip.Write(json);
        }

        return compressed.ToArray();
    }

    /// <exception cref="JsonException">The object is damaged.</exception>
    public static ReadOnlySpan<byte> Expand(ReadOnlySpan<byte> stored)
    {
        if (stored is not [0x1f, 0x8b, ..])
        {
            return stored;
        }

        using var gzip = new GZipStream(new MemoryStream(stored.ToArray()), CompressionMode.Decompress);
        using var json = new MemoryStream();
        byte[] page = new byte[MaxPlainBytes];
        try
        {
            while (gzip.Read(page) is > 0 and int read)
            {
                if (json.Length + read > BackupStore.MaxObjectBytes)
                {
                    throw new JsonException($"It expands to more than {BackupStore.MaxObjectBytes} bytes.");
                }

                json.Write(page, 0, read);
            }
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            throw new JsonException("Its gzip data is damaged.", failure);
        }

        return json.GetBuffer().AsSpan(0, (int)json.Length);
    }
}
