using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Text;
using System.Text.Json.Serialization;

namespace Barnabas.Client.Tests.Serialization;

/// <summary>The ways in which applications declare their values.</summary>
internal static partial class JsonShapes
{
    public sealed record Positional(string Name, long Cents, string? Note, int? Count);

    public sealed record Defaulted(long Cents, int Quantity = 1, string? Currency = "EUR", bool IsOpen = true, DayOfWeek? Day = DayOfWeek.Friday);

    public readonly record struct PositionalStruct(long Cents, string? Note, int Quantity = 1, DayOfWeek? Day = DayOfWeek.Friday);

    public readonly struct GetOnlyStruct(long cents, string name)
    {
        public long Cents { get; } = cents;

        public string Name { get; } = name;
    }

    public sealed class Constructed(string name, long cents)
    {
        public string Name { get; } = name.Trim();

        public long Cents { get; } = cents;

        public Guid Id { get; } = Guid.NewGuid();

        public int Quantity { get; set; } = 1;
    }

    public sealed class Settable
    {
        public long Cents { get; set; }

        public int Quantity { get; set; } = 1;

        public string? Currency { get; set; } = "EUR";

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOpen { get; set; } = true;
    }

    public sealed class Initialized
    {
        public required string Name { get; init; }

        public required long Cents { get; init; }

        public int Quantity { get; init; } = 1;
    }

    public class Hidden
    {
        public long Cents { get; private set; }

        public string Name { get; protected init; } = "";

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; private set; }

        public Guid Id { get; } = Guid.NewGuid();
    }

    public sealed class Inherited : Hidden
    {
        public int Version { get; } = 2;
    }

    public sealed class Collections
    {
        public List<string> Lines { get; } = [];

        public List<int> Seeded { get; } = [1, 2];

        public IReadOnlyList<Positional> Items { get; } = [];

        public long[] Array { get; } = [7];

        public Dictionary<string, int> Counts { get; } = new() { ["seed"] = 1 };

        public Dictionary<string, Settable> Parts { get; set; } = [];

        public ImmutableList<int> Frozen { get; } = [3];
    }

    public sealed class Fields
    {
        [JsonInclude]
        public readonly long Fixed = 5;

        [JsonInclude]
        public int Quantity = 1;
    }

    public sealed record Computed(long Cents, int Quantity)
    {
        public long Total => Cents * Quantity;

        public Guid Nonce => Cents == 0 ? Guid.Empty : Guid.NewGuid();
    }

    public sealed class Encapsulated
    {
        private long _amount;

        public string[] Digits => [.. $"{_amount}".Select(static digit => $"{digit}")];

        public long Cents { get => _amount; set => _amount = value; }
    }

    public sealed record Nested(Inherited Order, PositionalStruct? Price, List<Collections> Carts, Settable? Options);

    [JsonDerivedType(typeof(Card), "card")]
    [JsonDerivedType(typeof(Voucher), "voucher")]
    public abstract record Payment(long Cents);

    public sealed record Card(long Cents, string Brand) : Payment(Cents);

    public sealed record Voucher(long Cents) : Payment(Cents)
    {
        public List<string> Codes { get; } = [];
    }

    public sealed record Polymorphic(Payment First, List<Payment> Others);

    public sealed class PrivateList
    {
        private readonly List<string> _lines = [];

        public IReadOnlyList<string> Lines => _lines;
    }

    public sealed class PrivateId
    {
        private readonly Guid _key = Guid.NewGuid();

        public string Id => $"{_key}";
    }

    public interface INamed
    {
        string Name { get; }
    }

    public sealed record Named(string Name) : INamed;

    public sealed class Uncreatable
    {
        public ReadOnlyCollection<int> Steps { get; } = new([1, 2]);

        public INamed Author { get; } = new Named("a");

        public IReadOnlyList<INamed> Readers { get; } = [new Named("b")];

        public long Cents { get; set; }
    }

    public sealed class AnyCase
    {
        public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);

        public ISet<string> Tags { get; } = new SortedSet<string>(StringComparer.OrdinalIgnoreCase);
    }

    public sealed record Opaque(BigInteger? Amount, StringBuilder? Text);

    public sealed record Paired((long, string) Pair);

    public sealed record Stacked(Stack<int> Undo);

    public sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    [JsonDerivedType(typeof(Dog))]
    public record Pet(string Name);

    public sealed record Dog(string Name, int Age = 3) : Pet(Name);

    [JsonSerializable(typeof(Defaulted))]
    [JsonSerializable(typeof(GetOnlyStruct))]
    [JsonSerializable(typeof(Constructed))]
    [JsonSerializable(typeof(Initialized))]
    [JsonSerializable(typeof(Hidden))]
    [JsonSerializable(typeof(Fields))]
    [JsonSerializable(typeof(Computed))]
    [JsonSerializable(typeof(Encapsulated))]
    [JsonSerializable(typeof(Nested))]
    [JsonSerializable(typeof(Polymorphic))]
    [JsonSerializable(typeof(PrivateList))]
    [JsonSerializable(typeof(PrivateId))]
    [JsonSerializable(typeof(Paired))]
    [JsonSerializable(typeof(Stacked))]
    [JsonSerializable(typeof(Page))]
    [JsonSerializable(typeof(Pet))]
    public sealed partial class ShapeContext : JsonSerializerContext;
}
