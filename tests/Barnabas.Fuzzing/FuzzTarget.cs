using System.Text;
using Barnabas.Fuzzing.Targets;

namespace Barnabas.Fuzzing;

/// <summary>A parser and its contract: any input gives a value or one of our own errors, in bounded memory.</summary>
internal abstract class FuzzTarget(string name)
{
    public static IReadOnlyList<FuzzTarget> All { get; } =
    [
        new JaasTarget(), new PropertiesTarget(), new JksTarget(), new PemTarget(), new NameTarget(), new RulesTarget(), new Re2Target(), new JuteTarget(),
        new ProtobufTarget(), SchemaTarget.Avro, SchemaTarget.Json, new AvroRecordTarget(), new ManifestTarget(),
    ];

    public string Name => name;

    /// <summary>Valid inputs, from which mutations start.</summary>
    public abstract IEnumerable<byte[]> Samples { get; }

    /// <summary>Pieces of the syntax, which mutations insert.</summary>
    public abstract IEnumerable<byte[]> Tokens { get; }

    /// <summary>What the parser may allocate for any input, beside its share for each byte.</summary>
    protected virtual long BaseBudget => 4 << 20;

    protected virtual long BudgetPerByte => 1024;

    public static FuzzTarget? Named(string name) => All.FirstOrDefault(target => target.Name == name);

    /// <summary>Returns whether the input is valid, and throws if the parser breaks its contract.</summary>
    public bool Check(byte[] input)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        bool isValid = Accepts(input);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        return allocated <= BaseBudget + (BudgetPerByte * input.Length)
            ? isValid
            : throw new InvalidOperationException($"The {name} parser allocated {allocated} bytes for an input of {input.Length}.");
    }

    /// <summary>Returns false if the parser throws an exception that it documents. Any other one escapes.</summary>
    protected abstract bool Accepts(byte[] input);

    protected static bool Passes<TRefusal>(Action parse)
        where TRefusal : Exception
    {
        try
        {
            parse();
            return true;
        }
        catch (TRefusal refusal) when (refusal.GetType() == typeof(TRefusal))
        {
            return false;
        }
    }

    protected static string Text(byte[] input) => Encoding.UTF8.GetString(input);

    protected static IEnumerable<byte[]> Utf8(params string[] texts) => texts.Select(Encoding.UTF8.GetBytes);

    protected static IEnumerable<byte[]> Hex(params string[] texts) => texts.Select(Convert.FromHexString);

    protected static IEnumerable<byte[]> Stores(string pattern) =>
        Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Stores"), pattern).Order(StringComparer.Ordinal).Select(File.ReadAllBytes);
}
