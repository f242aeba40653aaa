using System.Collections.Immutable;

namespace Barnabas.Schemas.Registry;

/// <summary>An immutable multimap from a number in a scope to versions, which it orders by subject and version.</summary>
internal readonly struct VersionIndex
{
    private readonly ImmutableSortedSet<Entry> _entries;

    private VersionIndex(ImmutableSortedSet<Entry> entries) => _entries = entries;

    public static VersionIndex Empty { get; } = new([]);

    public VersionIndex Add(string scope, UInt128 number, SchemaVersion version) => new(_entries.Add(new Entry(number, scope, version)));

    public VersionIndex Remove(string scope, UInt128 number, SchemaVersion version) => new(_entries.Remove(new Entry(number, scope, version)));

    public Matches Find(string scope, UInt128 number)
    {
        int start = ~_entries.IndexOf(new Entry(number, scope, null));
        return new Matches(this, scope, number, start);
    }

    /// <summary>The versions under one key. Only enumerating them allocates.</summary>
    public readonly struct Matches(VersionIndex index, string scope, UInt128 number, int start)
    {
        public SchemaVersion? First => this[0];

        /// <summary>Null past the last one.</summary>
        public SchemaVersion? this[int position]
        {
            get
            {
                if (position >= index._entries.Count - start)
                {
                    return null;
                }

                ref readonly var entry = ref index._entries.ItemRef(start + position);
                return entry.Number == number && entry.Scope == scope ? entry.Version : null;
            }
        }

        public IEnumerable<SchemaVersion> All()
        {
            for (int position = 0; this[position] is { } version; position++)
            {
                yield return version;
            }
        }

        /// <summary>The subject's lowest version among them.</summary>
        public SchemaVersion? Under(SubjectName subject) =>
            this[Seek(subject.Context, subject.Name)] is { } version && version.Subject == subject ? version : null;

        /// <summary>The position of the first version whose subject is not before this one.</summary>
        public int Seek(string context, ReadOnlySpan<char> name)
        {
            // Most keys have one version, and a few have thousands: so gallop, and then bisect.
            int low = 0, high = 0;
            while (IsBefore(high, context, name))
            {
                low = high + 1;
                high = (2 * high) + 1;
            }

            while (low < high)
            {
                int middle = low + ((high - low) / 2);
                (low, high) = IsBefore(middle, context, name) ? (middle + 1, high) : (low, middle);
            }

            return low;
        }

        private bool IsBefore(int position, string context, ReadOnlySpan<char> name) =>
            this[position] is { Subject: var subject }
            && (string.CompareOrdinal(subject.Context, context) is not 0 and var order ? order : subject.Name.AsSpan().SequenceCompareTo(name)) < 0;
    }

    /// <summary>Without a version, it comes before all entries of its key.</summary>
    private readonly record struct Entry(UInt128 Number, string Scope, SchemaVersion? Version) : IComparable<Entry>
    {
        public int CompareTo(Entry other)
        {
            int order = Number != other.Number ? Number.CompareTo(other.Number) : string.CompareOrdinal(Scope, other.Scope);
            if (order != 0)
            {
                return order;
            }

            if (Version is null || other.Version is null)
            {
                return (Version is not null).CompareTo(other.Version is not null);
            }

            order = Version.Subject.CompareTo(other.Version.Subject);
            return order != 0 ? order : Version.Version.CompareTo(other.Version.Version);
        }
    }
}
