using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tables;

/// <summary>
/// A record's place among those of one <c>SaveChanges</c>. It is kept in the random part of the header <c>outbox.id</c>, so
/// that the table needs no column for it. The ids of earlier releases are all random, which makes each a save of its own.
/// </summary>
/// <param name="Save">52 random bits.</param>
/// <param name="Position">22 bits, from 0.</param>
internal readonly record struct SavePlace(long Save, int Position)
{
    public const string IdHeader = "outbox.id";

    private const int PositionBits = 22;
    private const int MaxPosition = (1 << PositionBits) - 1;

    /// <summary>The bytes of a version 7 GUID that hold its time.</summary>
    private const int TimeBytes = 6;

    private static readonly ConditionalWeakTable<DbContext, StrongBox<Guid>> LastIds = [];

    /// <summary>The id for the next record that is added to a context.</summary>
    public static Guid NextId(DbContext context, DateTimeOffset now)
    {
        Span<byte> id = stackalloc byte[16];
        Guid.CreateVersion7(now).TryWriteBytes(id, bigEndian: true, out _);
        int position = 0;
        if (LastIds.TryGetValue(context, out StrongBox<Guid>? last) && Of(last.Value).Position is < MaxPosition and var before)
        {
            last.Value.ToByteArray(bigEndian: true).AsSpan(TimeBytes).CopyTo(id[TimeBytes..]);
            position = before + 1;
        }

        BinaryPrimitives.WriteInt32BigEndian(id[12..], (BinaryPrimitives.ReadInt32BigEndian(id[12..]) & ~MaxPosition) | position);
        var next = new Guid(id, bigEndian: true);
        LastIds.AddOrUpdate(context, new StrongBox<Guid>(next));
        context.SavedChanges -= OnSaved;
        context.SavedChanges += OnSaved;
        return next;
    }

    public static SavePlace Of(Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        bytes[..TimeBytes].Clear();
        UInt128 bits = BinaryPrimitives.ReadUInt128BigEndian(bytes);
        return new((long)(bits >> PositionBits), (int)(bits & MaxPosition));
    }

    private static void OnSaved(object? context, SavedChangesEventArgs saved) => LastIds.Remove((DbContext)context!);
}
