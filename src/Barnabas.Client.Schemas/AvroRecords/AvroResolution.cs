using System.Collections;
using System.Runtime.CompilerServices;
using Avro;
using Avro.Generic;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Avro;
using Read = System.Func<Barnabas.Client.Schemas.AvroRecords.BoundedDecoder, object?>;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>
/// Plans how to read a writer's data as a reader's values, by the rules of the registry's <see cref="AvroCompatibility"/>.
/// Apache.Avro only holds the values: a "holder" is its schema for the reader's type. The result is thread-safe.
/// </summary>
/// <remarks>
/// It reads more than the registry allows: a missing branch or symbol fails only the records that have it, and a number
/// keeps the writer's unit or scale.
/// </remarks>
internal sealed class AvroResolution(AvroValues values)
{
    private readonly AvroCompatibility _rules = new();
    private readonly WorkBudget _budget = WorkBudget.ForComparison();
    private readonly Dictionary<(AvroType Writer, AvroType Reader), StrongBox<Read>> _records = [];

    /// <exception cref="InvalidSchemaException">No value of the writer can be read.</exception>
    public Read Plan(AvroType writer, AvroType reader, Schema holder)
    {
        _budget.Spend(1 + writer.Fields.Count + writer.Symbols.Count);
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new InvalidSchemaException("The types nest too deeply.");
        }

        if (writer.Kind == AvroKind.Union)
        {
            return PlanUnion(writer, reader, holder);
        }

        if (reader.Kind == AvroKind.Union)
        {
            AvroType branch = _rules.BranchFor(reader, writer) ?? throw Mismatch(writer, reader);
            return Plan(writer, branch, ((UnionSchema)holder)[reader.Branches.IndexOf(branch.FullName)]);
        }

        if (!AvroCompatibility.KindsMatch(reader, writer) || reader.Size != writer.Size
            || (reader.IsNamed && !AvroCompatibility.NamesMatch(reader, writer)))
        {
            throw Mismatch(writer, reader);
        }

        LogicalSchema? logical = AvroValues.ConversionOf(holder);
        if (writer.Logical is { } written && reader.Logical is { } wanted && written != wanted)
        {
            if (logical is not null && AvroValues.ConversionOf(AvroHolders.Of(writer)) is { } own
                && own.LogicalType.GetCSharpType(false) == logical.LogicalType.GetCSharpType(false))
            {
                return PlanLogical(writer, writer, own);
            }

            if (!wanted.MeansTheSameAs(written))
            {
                throw Mismatch(writer, reader);
            }
        }

        return logical is null ? PlanPlain(writer, reader, holder) : PlanLogical(writer, reader, logical);
    }

    private static InvalidSchemaException Mismatch(AvroType writer, AvroType reader) =>
        new($"The reader's type {reader} cannot read the writer's type {writer}.");

    private static Read Failing(InvalidSchemaException reason) => _ => throw new InvalidDataException(reason.Message, reason);

    private Read PlanLogical(AvroType writer, AvroType reader, LogicalSchema logical)
    {
        // A fixed with a logical type needs no generated class.
        Read read = logical.BaseSchema is FixedSchema bytes
            ? decoder => new GenericFixed(bytes, decoder.ReadFixed(bytes.Size))
            : PlanPlain(writer, reader, logical.BaseSchema);
        return decoder => logical.LogicalType.ConvertToLogicalValue(read(decoder), logical);
    }

    private Read PlanPlain(AvroType writer, AvroType reader, Schema holder) => (reader.Kind, writer.Kind) switch
    {
        (AvroKind.Null, _) => static _ => null,
        (AvroKind.Boolean, _) => static decoder => decoder.ReadBoolean(),
        (AvroKind.Int, _) => static decoder => decoder.ReadInt(),
        (AvroKind.Long, _) => static decoder => decoder.ReadLong(),
        (AvroKind.Float, AvroKind.Float) => static decoder => decoder.ReadFloat(),
        (AvroKind.Float, _) => static decoder => (float)decoder.ReadLong(),
        (AvroKind.Double, AvroKind.Double) => static decoder => decoder.ReadDouble(),
        (AvroKind.Double, AvroKind.Float) => static decoder => (double)decoder.ReadFloat(),
        (AvroKind.Double, _) => static decoder => (double)decoder.ReadLong(),
        (AvroKind.Bytes, _) => static decoder => decoder.ReadBytes(),
        (AvroKind.String, _) => static decoder => decoder.ReadString(),
        (AvroKind.Fixed, _) => PlanFixed(reader.Size, values.FixedFactory(holder)),
        (AvroKind.Enum, _) => PlanEnum(writer, reader, (EnumSchema)AvroValues.BaseOf(holder)),
        (AvroKind.Array, _) => PlanArray(writer, reader, ((ArraySchema)AvroValues.BaseOf(holder)).ItemSchema),
        (AvroKind.Map, _) => PlanMap(writer, reader, ((MapSchema)AvroValues.BaseOf(holder)).ValueSchema),
        _ => PlanRecord(writer, reader, (RecordSchema)AvroValues.BaseOf(holder)),
    };

    private static Read PlanFixed(int size, Func<byte[], object> create) => decoder => create(decoder.ReadFixed(size));

    private Read PlanUnion(AvroType writer, AvroType reader, Schema holder)
    {
        var branches = new Read[writer.Branches.Count];
        int unreadable = 0;
        for (int index = 0; index < branches.Length; index++)
        {
            try
            {
                branches[index] = Plan(writer.Branches[index], reader, holder);
            }
            catch (InvalidSchemaException reason) when (unreadable < branches.Length - 1)
            {
                unreadable++;
                branches[index] = Failing(reason);
            }
        }

        return decoder => branches[decoder.ReadIndex(branches.Length)](decoder);
    }

    private Read PlanEnum(AvroType writer, AvroType reader, EnumSchema holder)
    {
        int fallback = reader.Symbols.IndexOf(reader.DefaultSymbol ?? "");
        int[] positions = [.. writer.Symbols.Select(symbol => reader.Symbols.Has(symbol) ? reader.Symbols.IndexOf(symbol) : fallback)];
        Func<int, object> create = values.EnumFactory(holder);
        return decoder =>
        {
            int written = decoder.ReadIndex(positions.Length);
            return positions[written] >= 0
                ? create(positions[written])
                : throw new InvalidDataException($"The reader's enum {reader} lacks {writer.Symbols[written]}, and has no default.");
        };
    }

    private Read PlanArray(AvroType writer, AvroType reader, Schema itemHolder)
    {
        Read read = Plan(writer.Element!, reader.Element!, itemHolder);
        Func<IList> create = values.ListFactory(itemHolder);
        bool isSpecific = values.IsSpecific;
        return decoder =>
        {
            IList items = create();
            for (long left = 0; decoder.NextItem(ref left);)
            {
                items.Add(read(decoder));
            }

            return isSpecific ? items : ((List<object>)items).ToArray();
        };
    }

    private Read PlanMap(AvroType writer, AvroType reader, Schema valueHolder)
    {
        Read read = Plan(writer.Element!, reader.Element!, valueHolder);
        Func<IDictionary> create = values.MapFactory(valueHolder);
        return decoder =>
        {
            IDictionary entries = create();
            for (long left = 0; decoder.NextItem(ref left);)
            {
                entries[decoder.ReadString()] = read(decoder);
            }

            return entries;
        };
    }

    private Read PlanRecord(AvroType writer, AvroType reader, RecordSchema holder)
    {
        // A recursive record meets its own plan before that is complete.
        if (_records.TryGetValue((writer, reader), out StrongBox<Read>? known))
        {
            return known.Value ?? (decoder => known.Value!(decoder));
        }

        StrongBox<Read> plan = new();
        _records.Add((writer, reader), plan);
        try
        {
            plan.Value = PlanFields(writer, reader, holder);
            return plan.Value;
        }
        catch (InvalidSchemaException reason)
        {
            plan.Value = Failing(reason);
            throw;
        }
    }

    private Read PlanFields(AvroType writer, AvroType reader, RecordSchema holder)
    {
        var targets = reader.Fields.Index().ToLookup(field => AvroCompatibility.SourceOf(field.Item, writer));
        List<(int Position, Read Read)> steps = [];
        foreach ((int source, AvroField written) in writer.Fields.Index())
        {
            int left = targets[source].Count();
            if (left == 0)
            {
                steps.Add((-1, Skipping(written.Type)));
            }

            // Through an alias, several fields can get the same value.
            foreach ((int position, AvroField field) in targets[source])
            {
                Read read = Plan(written.Type, field.Type, holder.Fields[position].Schema);
                left--;
                steps.Add((position, left == 0 ? read : decoder => decoder.Peek(read)));
            }
        }

        foreach ((int position, AvroField field) in targets[-1])
        {
            byte[] bytes = _rules.DefaultOf(field)
                ?? throw new InvalidSchemaException($"The writer's record {writer} lacks the field '{field.Name}', which has no valid default.");
            Read read = Plan(field.Type, field.Type, holder.Fields[position].Schema);
            steps.Add((position, _ => read(new BoundedDecoder(bytes))));
        }

        Func<object> create = values.RecordFactory(holder);
        return decoder =>
        {
            decoder.BeginRecord(writer.Fields.Count);
            object record = create();
            foreach ((int position, Read read) in steps)
            {
                object? value = read(decoder);
                if (position >= 0)
                {
                    AvroValues.Put(record, position, value);
                }
            }

            return record;
        };
    }

    private static Read Skipping(AvroType type) => decoder =>
    {
        decoder.Skip(type);
        return null;
    };
}
