using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Records;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Inbox;

/// <summary>
/// The notes that say that a group has handled a record. They always include the one that 0.5.0 reads and writes, so that
/// both releases can share the table. Immutable.
/// </summary>
/// <param name="Id">Identifies the record, apart from its type.</param>
/// <param name="Typed">
/// For a record with a sender's id and a type. It begins like <paramref name="Id"/>, and the first type's note also expires with
/// that one. So a note without such a companion is known to stand for every type.
/// </param>
/// <param name="ByOffset">For a record whose sender's id 0.5.0 does not know.</param>
internal sealed record RecordNotes(Guid Id, Guid? Typed, Guid? ByOffset)
{
    private const string CapIdHeader = "cap-msg-id";
    private const int SharedBytes = 10;

    private static readonly string[] UsualTypeHeaders = ["type", "ce_type", "__TypeId__", "cap-msg-type"];

    public static RecordNotes Of(string group, ConsumerRecord<byte[]?, byte[]?> record, string? typeHeader)
    {
        Guid id = NoteId.Of(group, record);
        Guid? byOffset = null;
        if (record.Headers.GetText(SavePlace.IdHeader) is null)
        {
            if (record.Headers.GetText(CapIdHeader) is null)
            {
                return new RecordNotes(id, Typed: null, ByOffset: null);
            }

            byOffset = id;
            id = NoteId.Of(group, record, CapIdHeader);
        }

        string[] headers = typeHeader is null ? UsualTypeHeaders : [typeHeader];
        string? type = headers.Select(header => record.Headers.GetText(header)).FirstOrDefault(static name => name is not null);
        return new RecordNotes(id, type is null ? null : WithType(id, type), byOffset);
    }

    /// <summary>Returns the notes that handling the record has to add; none if the record is a duplicate.</summary>
    public async Task<Guid[]> FindMissingAsync(DbContext context, CancellationToken cancellation)
    {
        if (ByOffset is { } byOffset && await NoteTable.HasAsync(context, byOffset, cancellation).ConfigureAwait(false))
        {
            return [];
        }

        if (!await NoteTable.HasAsync(context, Id, cancellation).ConfigureAwait(false))
        {
            return Present(Id, Typed, ByOffset);
        }

        if (Typed is null || await HasTypedAsync(context, cancellation).ConfigureAwait(false))
        {
            return [];
        }

        List<Guid> sameAge = await NoteTable.ExpiringWithAsync(context, Id, cancellation).ConfigureAwait(false);
        return sameAge.Exists(IsCompanion) ? Present(Typed, ByOffset) : [];
    }

    /// <summary>The note of a later type outlives <see cref="Id"/>.</summary>
    public async Task<bool> HasTypedAsync(DbContext context, CancellationToken cancellation) =>
        Typed is { } typed && await NoteTable.HasAsync(context, typed, cancellation).ConfigureAwait(false);

    private static Guid[] Present(params Guid?[] ids) => [.. ids.OfType<Guid>()];

    private static Guid WithType(Guid id, string type)
    {
        byte[] bytes = id.ToByteArray(bigEndian: true);
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes(TypeNames.WithoutAssembly(type)));
        hash.AsSpan(0, bytes.Length - SharedBytes).CopyTo(bytes.AsSpan(SharedBytes));
        return new Guid(bytes, bigEndian: true);
    }

    private bool IsCompanion(Guid other) =>
        other != Id && other.ToByteArray(bigEndian: true).AsSpan().CommonPrefixLength(Id.ToByteArray(bigEndian: true)) >= SharedBytes;
}
