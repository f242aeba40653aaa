using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>Turns fetched messages of formats 0 and 1 into a record batch. Stateless.</summary>
internal static class LegacyRecords
{
    /// <summary>
    /// Converts messages from the start of <paramref name="bytes"/>, stopping before a v2 batch or a damaged message. The next fetch brings the rest.
    /// </summary>
    /// <exception cref="InvalidRecordsException">The first message is damaged.</exception>
    public static byte[] Convert(ReadOnlyMemory<byte> bytes, int maxBytes)
    {
        List<int> ends = EndsOfMessages(bytes.Span);
        for (int count = ends.Count; count > 0; count /= 2)
        {
            try
            {
                return LegacyConverter.UpConvert(bytes[..ends[count - 1]], maxBytes);
            }
            catch (InvalidRecordsException) when (count > 1)
            {
                // The records before the damage come first. It is reported when a fetch begins with it.
            }
        }

        return [];
    }

    private static List<int> EndsOfMessages(ReadOnlySpan<byte> bytes)
    {
        List<int> ends = [];
        try
        {
            for (int end = 0; LegacyConverter.IsLegacy(bytes[end..]) && RecordFrames.SizeOfFirst(bytes[end..]) is > 0 and int size; end += size)
            {
                ends.Add(end + size);
            }
        }
        catch (InvalidRecordsException) when (ends.Count > 0)
        {
            // An impossible size, which is reported when a fetch begins with it.
        }

        return ends;
    }
}
