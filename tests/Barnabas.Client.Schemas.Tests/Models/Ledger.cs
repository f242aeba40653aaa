using Avro;
using Avro.Specific;

namespace Shop;

/// <summary>Like a class that avrogen generates from nested collections, a decimal in a fixed, and durations.</summary>
public sealed class Ledger : ISpecificRecord
{
    private static readonly Schema Parsed = Schema.Parse("""
        {"type":"record","name":"Ledger","namespace":"Shop","fields":[
          {"name":"rows","type":{"type":"array","items":{"type":"map","values":["null","int"]}},"default":[{"a":1}]},
          {"name":"cube","type":{"type":"map","values":{"type":"map","values":{"type":"map","values":
            {"type":"enum","name":"Level","symbols":["Unknown","Gold"]}}}},"default":{"x":{"y":{"z":"Gold"}}}},
          {"name":"sum","type":{"type":"fixed","name":"Sum","size":2,"logicalType":"decimal","precision":4,"scale":2},"default":"\u0000\u007d"},
          {"name":"terms","type":{"type":"array","items":{"type":"fixed","name":"Term","size":12,"logicalType":"duration"}},
            "default":["123456789012"]},
          {"name":"note","type":["string","null"],"default":null}]}
        """);

    public IList<IDictionary<string, int?>>? Rows { get; set; }

    public IDictionary<string, IDictionary<string, IDictionary<string, Level>>>? Cube { get; set; }

    public AvroDecimal Sum { get; set; }

    public IList<object>? Terms { get; set; }

    public string? Note { get; set; }

    Schema ISpecificRecord.Schema => Parsed;

    object? ISpecificRecord.Get(int fieldPos) => fieldPos switch { 0 => Rows, 1 => Cube, 2 => Sum, 3 => Terms, _ => Note };

    void ISpecificRecord.Put(int fieldPos, object fieldValue) => _ = fieldPos switch
    {
        0 => Rows = (IList<IDictionary<string, int?>>)fieldValue,
        1 => Cube = (IDictionary<string, IDictionary<string, IDictionary<string, Level>>>)fieldValue,
        2 => Sum = (AvroDecimal)fieldValue,
        3 => Terms = (IList<object>)fieldValue,
        _ => (object)(Note = (string)fieldValue),
    };
}
