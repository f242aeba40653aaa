using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Records;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>Identifies a record for one group. Notes outlive a release, so this must never change. Stateless.</summary>
internal static class NoteId
{
    public static Guid Of(string group, ConsumerRecord<byte[]?, byte[]?> record, string idHeader = SavePlace.IdHeader)
    {
        // A relay's duplicate has another offset. The timestamp tells the offsets of a topic that was created again apart.
        string origin = record.Headers.GetText(idHeader)
            ?? FormattableString.Invariant($"{record.Partition}@{record.Offset}@{record.Timestamp}");

        // The content counts too, because a service may copy one record's headers to several others.
        string head = FormattableString.Invariant($"{group}\n{record.Topic}\n{origin}\n{record.Key?.Length ?? -1}\n{record.Value?.Length ?? -1}\n");
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.UTF8.GetBytes(head));
        hash.AppendData(record.Key.AsSpan());
        hash.AppendData(record.Value.AsSpan());
        return new Guid(hash.GetHashAndReset().AsSpan(0, 16), bigEndian: true);
    }
}
