using Barnabas.Fuzzing;
using SharpFuzz;

switch (args)
{
    case ["list"]:
        Console.WriteLine(string.Join(' ', FuzzTarget.All.Select(static target => target.Name)));
        return 0;

    case ["prepare", var name, var directory] when FuzzTarget.Named(name) is { } target:
        Save(target.Samples, Path.Combine(directory, "samples"));
        Save(target.Tokens, Path.Combine(directory, "tokens"));
        return 0;

    case ["fuzz", var name]:
        Fuzzer.OutOfProcess.Run(stream =>
        {
            using MemoryStream input = new();
            stream.CopyTo(input);
            FuzzTarget.Named(name)!.Check(input.ToArray());
        });
        return 0;

    case ["replay", var name, var file] when FuzzTarget.Named(name) is { } target:
        Console.WriteLine(target.Check(File.ReadAllBytes(file)) ? "accepted" : "refused");
        return 0;

    default:
        Console.Error.WriteLine("Usage: list | prepare TARGET DIRECTORY | fuzz TARGET | replay TARGET FILE");
        return 2;
}

static void Save(IEnumerable<byte[]> files, string directory)
{
    Directory.CreateDirectory(directory);
    foreach (var (number, bytes) in files.Index())
    {
        File.WriteAllBytes(Path.Combine(directory, $"{number}"), bytes);
    }
}
