namespace Barnabas.Schemas.Languages.Avro;

/// <summary>The specification's schema resolution: can a reader read every record of a writer? The deserializer reads by the same rules.</summary>
/// <remarks>Resolution never backtracks, so this visits each pair of types once, from a queue. That handles recursive types, and needs no stack.</remarks>
internal sealed class AvroCompatibility
{
    private readonly Queue<(AvroType Reader, AvroType Writer, FieldPath Path)> _pending = [];
    private readonly HashSet<(AvroType Reader, AvroType Writer)> _compared = [];
    private readonly Dictionary<AvroType, Dictionary<(AvroKind Kind, string Name, bool IsAlias), AvroType>> _otherNames = [];
    private readonly List<Incompatibility> _found = [];
    private readonly WorkBudget _budget = WorkBudget.ForComparison();

    public static IReadOnlyList<Incompatibility> Check(AvroType reader, AvroType writer, Action<long>? reserve = null)
    {
        AvroCompatibility check = new();
        check._budget.Reserve = reserve;
        check.Enqueue(reader, writer, FieldPath.Root);
        while (check._found.Count < SchemaLimits.MaxIncompatibilities && check._pending.TryDequeue(out (AvroType Reader, AvroType Writer, FieldPath Path) pair))
        {
            check.Compare(pair.Reader, pair.Writer, pair.Path);
        }

        return check._found;
    }

    /// <summary>Whether the kinds are the same, or the writer's can be promoted. Neither is a union.</summary>
    public static bool KindsMatch(AvroType reader, AvroType writer) =>
        reader.Kind == writer.Kind || (!reader.IsNamed && Promotions(writer.Kind).Contains(reader.Name));

    public static bool NamesMatch(AvroType reader, AvroType writer) => reader.Name == writer.Name || reader.Aliases.Contains(writer.FullName);

    /// <summary>The position of the writer's field that a reader's field gets its value from, or -1.</summary>
    public static int SourceOf(AvroField field, AvroType writer) =>
        field.Aliases.Prepend(field.Name).Select(writer.Fields.IndexOf).FirstOrDefault(static index => index >= 0, -1);

    /// <summary>The field's default in the binary encoding. Null if it has none, or one that does not fit.</summary>
    public byte[]? DefaultOf(AvroField field) => field.Default is { } value && AvroDefaults.Fits(field.Type, value, _budget, isRead: true)
        ? AvroEncoder.EncodeDefault(field.Type, value, _budget)
        : null;

    /// <summary>The other kinds that can read a kind.</summary>
    private static string[] Promotions(AvroKind writer) => writer switch
    {
        AvroKind.Int => ["long", "float", "double"],
        AvroKind.Long => ["float", "double"],
        AvroKind.Float => ["double"],
        AvroKind.String => ["bytes"],
        AvroKind.Bytes => ["string"],
        _ => [],
    };

    private void Enqueue(AvroType reader, AvroType writer, FieldPath path)
    {
        _budget.Spend();
        if (reader != writer)
        {
            _pending.Enqueue((reader, writer, path));
        }
    }

    private void Compare(AvroType reader, AvroType writer, FieldPath path)
    {
        if (reader.Kind == AvroKind.Union || writer.Kind == AvroKind.Union)
        {
            CompareUnions(reader, writer, path);
        }
        else if (!KindsMatch(reader, writer))
        {
            Report(
                "TYPE_MISMATCH", path, $"The reader's type {reader} cannot read the writer's type {writer}. Keep the type, or add a new field with a default.");
        }
        else if (reader.Element is { } element)
        {
            Enqueue(element, writer.Element!, reader.Kind == AvroKind.Array ? path.AnyItem() : path.AnyKey());
        }
        else if (!reader.IsNamed)
        {
            CompareLogicalTypes(reader, writer, path);
        }
        else if (_compared.Add((reader, writer)))
        {
            CompareDefinitions(reader, writer, path);
        }
    }

    private void CompareUnions(AvroType reader, AvroType writer, FieldPath path)
    {
        foreach (AvroType written in writer.Kind == AvroKind.Union ? writer.Branches : (IEnumerable<AvroType>)[writer])
        {
            _budget.Spend();
            if (reader.Kind != AvroKind.Union && (reader.Kind == written.Kind || written.Kind != AvroKind.Null))
            {
                Enqueue(reader, written, path);
            }
            else if (reader.Kind != AvroKind.Union)
            {
                Report("TYPE_MISMATCH", path, $"The writer may write null, which the reader's type {reader} cannot hold. Keep the union with null.");
            }
            else if (BranchFor(reader, written) is { } branch)
            {
                Enqueue(branch, written, path);
            }
            else
            {
                string alias = written.IsNamed ? ", or an alias if it was renamed" : "";
                Report("MISSING_UNION_BRANCH", path, $"The reader's union {reader} has no branch for the writer's type {written}. Add that branch{alias}.");
            }
        }
    }

    /// <summary>The branch that a decoder takes: the same type, else one with an alias or in another namespace, else the first promotion.</summary>
    public AvroType? BranchFor(AvroType union, AvroType written)
    {
        if (union.Branches.IndexOf(written.FullName) is int same and >= 0 && union.Branches[same].Kind == written.Kind)
        {
            return union.Branches[same];
        }

        if (!written.IsNamed)
        {
            return Promotions(written.Kind).Select(union.Branches.IndexOf).Where(static index => index >= 0).Order()
                .Select(index => union.Branches[index]).FirstOrDefault();
        }

        if (!_otherNames.TryGetValue(union, out Dictionary<(AvroKind, string, bool), AvroType>? names))
        {
            _otherNames[union] = names = [];
            foreach (AvroType branch in union.Branches)
            {
                _budget.Spend(1 + branch.Aliases.Count);
                names.TryAdd((branch.Kind, branch.Name, false), branch);
                foreach (string alias in branch.Aliases)
                {
                    names.TryAdd((branch.Kind, alias, true), branch);
                }
            }
        }

        return names.GetValueOrDefault((written.Kind, written.FullName, true)) ?? names.GetValueOrDefault((written.Kind, written.Name, false));
    }

    private void CompareDefinitions(AvroType reader, AvroType writer, FieldPath path)
    {
        _budget.Spend(reader.Aliases.Count + writer.Symbols.Count);
        if (!NamesMatch(reader, writer))
        {
            string alias = writer.Namespace.Length == 0 && reader.Namespace.Length > 0 ? "." + writer.Name : writer.FullName;
            Report(
                "NAME_MISMATCH",
                path,
                $"The reader's type is named {reader}, the writer's {writer}. Keep the name, or give the reader's the alias \"{alias}\".");
        }

        if (reader.Size != writer.Size)
        {
            Report("FIXED_SIZE_MISMATCH", path, $"The fixed {reader} has {reader.Size} bytes for the reader and {writer.Size} for the writer. Keep its size.");
        }

        if (reader.DefaultSymbol is null && writer.Symbols.Where(symbol => !reader.Symbols.Has(symbol)).ToList() is [_, ..] missing)
        {
            Report("MISSING_ENUM_SYMBOLS", path, $"The reader's enum {reader} lacks {JsonText.Show(missing)}. Keep every symbol, or give the enum a default.");
        }

        CompareLogicalTypes(reader, writer, path);
        foreach (AvroField field in reader.Fields)
        {
            CompareField(field, writer, path.Field(field.Name));
        }
    }

    private void CompareField(AvroField field, AvroType writer, FieldPath path)
    {
        _budget.Spend(1 + field.Aliases.Count);
        int index = SourceOf(field, writer);
        if (index >= 0)
        {
            Enqueue(field.Type, writer.Fields[index].Type, path);
        }
        else if (field.Default is { } value && DefaultOf(field) is null)
        {
            Report(
                "READER_FIELD_MISSING_DEFAULT_VALUE",
                path,
                $"The writer's record {writer} lacks this field, and the default {JsonText.Show(value)} does not fit the type {field.Type}.");
        }
        else if (field.Default is null)
        {
            Report(
                "READER_FIELD_MISSING_DEFAULT_VALUE",
                path,
                $"The reader's field '{JsonText.Shorten(field.Name)}' has no default, and the writer's record {writer} lacks it. "
                + "Give it a default, or an alias if it was renamed.");
        }
    }

    /// <summary>A decoder would not notice a change of unit or scale, and would return wrong values.</summary>
    private void CompareLogicalTypes(AvroType reader, AvroType writer, FieldPath path)
    {
        if (reader.Logical is { } read && writer.Logical is { } written && !read.MeansTheSameAs(written))
        {
            Report(
                "LOGICAL_TYPE_MISMATCH",
                path,
                $"The reader would take the writer's {written} for {read}, and get other values. Keep the type, or add a new field.");
        }
    }

    private void Report(string rule, FieldPath path, string description)
    {
        if (_found.Count < SchemaLimits.MaxIncompatibilities)
        {
            _found.Add(new Incompatibility(rule, path.ToString(), description));
        }
    }
}
