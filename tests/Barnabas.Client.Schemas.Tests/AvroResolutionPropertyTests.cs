using System.Buffers;
using System.Text.Json;
using Avro;
using Avro.Generic;
using Barnabas.Client.Schemas.AvroRecords;
using Barnabas.Schemas.Languages.Avro;

namespace Barnabas.Client.Schemas.Tests;

/// <summary>Generates a writer's type, an edited reader's type, a value, and what the reader must get if they are compatible.</summary>
public sealed class AvroResolutionPropertyTests
{
    /// <summary>Types that mean the same value, each with that value in JSON and in .NET.</summary>
    private static readonly (string Type, string Json, object Value)[][] Families =
    [
        [
            ("'int'", "300", 300), ("'long'", "300", 300L), ("'float'", "300", 300f), ("'double'", "300", 300d),
            ("{'type':'int','logicalType':'date'}", "300", DateTime.UnixEpoch.AddDays(300)),
            ("{'type':'long','logicalType':'timestamp-millis'}", "300", DateTime.UnixEpoch.AddMilliseconds(300)),
            ("{'type':'long','logicalType':'timestamp-nanos'}", "300", 300L),
        ],
        [
            ("'string'", "'a'", "a"), ("'bytes'", "'a'", "a"u8.ToArray()), ("{'type':'string','logicalType':'date'}", "'a'", "a"),
            ("{'type':'bytes','logicalType':'decimal','precision':4,'scale':1}", "'a'", new AvroDecimal(9.7m)),
        ],
        [("'boolean'", "true", true)],
    ];

    private readonly Random _random = new(1);
    private int _names;

    [Fact]
    public void What_the_registry_calls_compatible_is_read_with_the_right_values()
    {
        int rounds = Tier.Choose(300, 2000, 30_000);
        int compatible = 0;
        for (int round = 0; round < rounds; round++)
        {
            Case pair = NextRecord(depth: 3);
            AvroSchema writer = AvroSchema.Parse(pair.Writer.Replace('\'', '"'), []);
            AvroSchema reader = AvroSchema.Parse(pair.Reader.Replace('\'', '"'), []);
            if (reader.CheckReading(writer).Count > 0)
            {
                continue;
            }

            compatible++;
            ArrayBufferWriter<byte> payload = new();
            writer.Encode(JsonElement.Parse(pair.Json.Replace('\'', '"')), null, payload);
            var read = AvroReading<object>.Resolve(writer.Root, reader.Root, AvroHolders.Of(reader.Root), AvroValues.Generic);
            string actual = Show(read(new BoundedDecoder(payload.WrittenMemory)));
            Assert.True(actual == pair.Expected, $"Read {actual} in {pair}");
        }

        Assert.InRange(compatible, rounds / 3, rounds * 9 / 10);
    }

    private static string Show(object? value) => value switch
    {
        null => "null",
        GenericRecord record => $"({string.Join(',', record.Schema.Fields.Select(field => Show(record[field.Name])))})",
        GenericEnum symbol => symbol.Value,
        GenericFixed bytes => $"fixed {Show(bytes.Value)}",
        byte[] bytes => Convert.ToHexString(bytes),
        object[] items => $"[{string.Join(',', items.Select(Show))}]",
        Dictionary<string, object> map => string.Join(',', map.Select(entry => $"{entry.Key}={Show(entry.Value)}")),
        DateTime time => $"{time:O}",
        _ => $"{value.GetType().Name} {value}",
    };

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private Case Next(int depth)
    {
        Case plain = _random.Next(depth > 0 ? 8 : 5) switch
        {
            < 3 => NextScalar(),
            3 => NextFixed(Pick(1, 1, 2)),
            4 => NextEnum(),
            5 => NextRecord(depth - 1),
            _ => NextCollection(Next(depth - 1)),
        };
        string Optional(string type) => Pick($"['null',{type}]", $"[{type},'null']");
        return _random.Next(12) switch
        {
            0 => plain with { Writer = Pick(Optional(plain.Writer), $"[{plain.Writer}]") },
            1 => plain with { Reader = Optional(plain.Reader) },
            2 or 3 => plain with { Writer = Optional(plain.Writer), Reader = Optional(plain.Reader) },
            4 => new Case(Optional(plain.Writer), Optional(plain.Reader), "null", "null", "null"),
            _ => plain,
        };
    }

    private Case NextScalar()
    {
        var family = Pick(Families);
        var writer = Pick(family);
        var reader = Pick(_random.Next(10) == 0 ? Pick(Families) : family);

        // A decimal is bytes as a default, but a number as a value.
        string json = writer.Value is AvroDecimal ? "9.7" : writer.Json;
        return new Case(writer.Type, reader.Type, json, reader.Json, Show(reader.Value));
    }

    private Case NextFixed(int size) =>
        Named("fixed", "'size':1", $"'size':{size}", "'a'", "'a'", "fixed " + "61".PadRight(2 * size, '0'));

    private Case NextEnum()
    {
        var (symbols, expected) = Pick(("['B','C','A']", "B"), ("['A','C'],'default':'C'", "C"), ("['A','B']", "B"), ("['A']", "A"));
        return Named("enum", "'symbols':['A','B']", $"'symbols':{symbols}", "'B'", $"'{expected}'", expected);
    }

    private Case NextCollection(Case item)
    {
        var (type, json, shown) = Pick(("{'type':'array','items':#}", "[#,#]", "[#,#]"), ("{'type':'map','values':#}", "{'k':#}", "k=#"));
        static string Fill(string template, string part) => template.Replace("#", part, StringComparison.Ordinal);
        return new Case(Fill(type, item.Writer), Fill(type, item.Reader), Fill(json, item.Json), Fill(json, item.Default), Fill(shown, item.Expected));
    }

    private Case NextRecord(int depth)
    {
        List<(string Name, Case Field)> written = [];
        List<(string Name, string More, Case Field)> read = [];
        for (int count = _random.Next(1, 5); count > 0; count--)
        {
            Case field = Next(depth);
            string name = $"f{count}";
            string edit = Pick("keep", "keep", "rename", "add", "drop", "copy");
            if (edit != "add")
            {
                written.Add((name, field));
            }

            if (edit is "keep" or "add" || (edit == "copy" && !field.Reader.Contains("'name'", StringComparison.Ordinal)))
            {
                read.Insert(_random.Next(read.Count + 1), (name, $"'default':{field.Default}", field));
            }

            if (edit is "rename" or "copy")
            {
                read.Insert(_random.Next(read.Count + 1), ($"g{count}", $"'aliases':['{name}']", field));
            }
        }

        return Named(
            "record",
            $"'fields':[{string.Join(',', written.Select(one => $"{{'name':'{one.Name}','type':{one.Field.Writer}}}"))}]",
            $"'fields':[{string.Join(',', read.Select(one => $"{{'name':'{one.Name}','type':{one.Field.Reader},{one.More}}}"))}]",
            $"{{{string.Join(',', written.Select(one => $"'{one.Name}':{one.Field.Json}"))}}}",
            $"{{{string.Join(',', read.Select(one => $"'{one.Name}':{one.Field.Default}"))}}}",
            $"({string.Join(',', read.Select(one => one.Field.Expected))})");
    }

    private Case Named(string kind, string written, string read, string json, string standard, string expected)
    {
        string name = $"N{++_names}";
        string renamed = Pick($"'a.{name}'", $"'b.{name}'", $"'b.Other{name}','aliases':['a.{name}']");
        return new Case($"{{'type':'{kind}','name':'a.{name}',{written}}}", $"{{'type':'{kind}','name':{renamed},{read}}}", json, standard, expected);
    }

    /// <summary><paramref name="Default"/> is the expected value as a default of the reader's type.</summary>
    private sealed record Case(string Writer, string Reader, string Json, string Default, string Expected);
}
