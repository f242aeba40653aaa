namespace Barnabas.Coordination.Groups.Classic;

/// <summary>An assignment strategy that a member supports, with its metadata for the leader. Immutable.</summary>
internal readonly record struct ClassicProtocol(string Name, ReadOnlyMemory<byte> Metadata)
{
    public bool Equals(ClassicProtocol other) => Name == other.Name && Metadata.Span.SequenceEqual(other.Metadata.Span);

    public override int GetHashCode() => HashCode.Combine(Name, Metadata.Length);
}
