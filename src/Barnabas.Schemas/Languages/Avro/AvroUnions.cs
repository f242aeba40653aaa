using System.Collections.Concurrent;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Avro;

/// <summary>
/// Maps between the branches of a union and plain JSON. An object names its branch, as in <c>{"shop.Cancelled": {…}}</c>, only if it could be
/// mistaken for another. One instance serves a schema, and is thread-safe.
/// </summary>
internal sealed class AvroUnions
{
    private readonly ConcurrentDictionary<AvroType, HashSet<AvroType>> _ambiguous = [];
    private readonly ConcurrentDictionary<AvroType, int> _fieldHashes = [];

    /// <summary>Chooses the branch for a value. It looks only at the top level, so encoding never backtracks.</summary>
    /// <returns>The branch's index, or -1 if there is none, and the value without the branch's name.</returns>
    public static (int Index, JsonElement Value) Choose(AvroType union, JsonElement value, FieldPath path, WorkBudget budget)
    {
        budget.Spend(union.Branches.Count / 8);
        if (value.ValueKind != JsonValueKind.Object)
        {
            return (value.ValueKind == JsonValueKind.Array ? IndexOfKind(union, AvroKind.Array) : ChooseScalar(union, value, budget), value);
        }

        OrderedDictionary<string, JsonElement> members = JsonText.Members(value);
        int named = members.Count == 1 ? union.Branches.IndexOf(members.GetAt(0).Key) : -1;
        if (named >= 0 && HasShapeOf(union.Branches[named], members.GetAt(0).Value))
        {
            return (named, members.GetAt(0).Value);
        }

        int plain = ChooseObject(union, members, path, budget);
        return plain < 0 && named >= 0 ? (named, members.GetAt(0).Value) : (plain, value);
    }

    /// <summary>Whether <see cref="Choose"/> might take a plain value of this branch for another.</summary>
    public bool NeedsName(AvroType union, AvroType branch) =>
        branch.Kind is AvroKind.Record or AvroKind.Map && _ambiguous.GetOrAdd(union, static (union, self) => self.FindAmbiguous(union), this).Contains(branch);

    private static int IndexOfKind(AvroType union, AvroKind kind) => IndexesOf(union, branch => branch.Kind == kind).FirstOrDefault(-1);

    private static IEnumerable<int> IndexesOf(AvroType union, Func<AvroType, bool> condition) =>
        Enumerable.Range(0, union.Branches.Count).Where(index => condition(union.Branches[index]));

    private static bool HasShapeOf(AvroType type, JsonElement value) => type.Kind switch
    {
        AvroKind.Record or AvroKind.Map => value.ValueKind == JsonValueKind.Object,
        AvroKind.Array => value.ValueKind == JsonValueKind.Array,
        _ => AvroScalars.Encode(type, value) is not null,
    };

    private static int ChooseScalar(AvroType union, JsonElement value, WorkBudget budget)
    {
        foreach (int index in IndexesOf(union, static branch => branch.Kind is not (AvroKind.Record or AvroKind.Map or AvroKind.Array))
                     .OrderBy(index => Rank(union.Branches[index], value)))
        {
            budget.Spend(1 + (JsonText.SizeOf(value) / 32));
            if (AvroScalars.Encode(union.Branches[index], value) is not null)
            {
                return index;
            }
        }

        return -1;
    }

    /// <summary>Lower is better: first the types that keep the value exactly as it was written, and of these the most specific.</summary>
    private static int Rank(AvroType type, JsonElement value) => (type.Kind, value.ValueKind == JsonValueKind.Number) switch
    {
        (AvroKind.Int or AvroKind.Long, true) => type.Logical is null ? 0 : 5,
        (AvroKind.Float, true) => AvroScalars.IsExactFloat(value) ? 2 : 4,
        (AvroKind.Double, true) => 3,
        (_, true) => 1,
        (AvroKind.Long, _) when AvroScalars.QuotedNumber(value) is not null => 5,
        (AvroKind.Enum, _) => 0,
        (AvroKind.String, _) => 1,
        (AvroKind.Bytes or AvroKind.Fixed, _) when type.Logical is null => 3,
        (AvroKind.Bytes or AvroKind.Fixed, _) => JsonText.SizeOf(value) - 2 > type.Size && type.Logical.Meaning != AvroMeaning.Decimal ? 2 : 4,
        _ => 2,
    };

    private static int ChooseObject(AvroType union, OrderedDictionary<string, JsonElement> members, FieldPath path, WorkBudget budget)
    {
        List<int> records = [.. IndexesOf(union, static branch => branch.Kind == AvroKind.Record)];
        List<int> fitting = records.FindAll(index => Fits(union.Branches[index]));
        if (fitting.FindAll(index => union.Branches[index].Fields.Count == members.Count) is [_, ..] complete)
        {
            fitting = complete;
        }

        if (fitting is [int first, int second, ..])
        {
            throw new InvalidPayloadException(
                $"At {path}, the value fits both {union.Branches[first]} and {union.Branches[second]}. Name its type: {{\"{union.Branches[first]}\": {{…}}}}.");
        }

        // The only record is taken even if it does not fit, because its error names the field.
        return fitting is [int only] ? only : IndexOfKind(union, AvroKind.Map) is int map and >= 0 ? map : records is [int record] ? record : -1;

        bool Fits(AvroType type)
        {
            budget.Spend(1 + (type.Fields.Count / 8));
            return members.Count <= type.Fields.Count && members.Keys.All(type.Fields.Has)
                && type.Fields.All(field => field.Default is not null || members.ContainsKey(field.Name));
        }
    }

    private HashSet<AvroType> FindAmbiguous(AvroType union)
    {
        AvroType[] records = [.. union.Branches.Where(static branch => branch.Kind == AvroKind.Record)];
        return
        [
            .. records.GroupBy(record => _fieldHashes.GetOrAdd(record, HashFieldNames))
                .Where(static alike => alike.Count() > 1).SelectMany(static alike => alike),
            .. records.Where(record => record.Fields is [AvroField only] && union.Branches.Has(only.Name)),
            .. union.Branches.Where(branch => branch.Kind == AvroKind.Map && records.Length > 0),
        ];
    }

    /// <summary>Independent of their order. A collision only names a branch needlessly.</summary>
    private static int HashFieldNames(AvroType record) =>
        record.Fields.Aggregate(0, static (hash, field) => hash ^ field.Name.GetHashCode(StringComparison.Ordinal));
}
