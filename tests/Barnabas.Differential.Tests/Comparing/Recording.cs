namespace Barnabas.Differential.Tests.Comparing;

/// <summary>The answers of Apache Kafka to the cases of one suite: a folder of text files, in which "# " and its name begin each case.</summary>
/// <param name="suite">The name of the folder.</param>
internal sealed class Recording(string suite)
{
    private const string Title = "# ";

    public static string Root { get; } = Path.Combine(Repository.Root, "tests", "Barnabas.Differential.Tests", "Recorded");

    /// <summary>By name: the file without its extension, and the <see cref="AnswersText"/>.</summary>
    public OrderedDictionary<string, (string File, string Text)> Cases { get; } = [];

    public string HowToRecord =>
        $"Record Apache Kafka's answers again, as tests/Barnabas.Differential.Tests/README.md describes: all of them with BARNABAS_RECORD_APACHE=1 ./test.sh --all Interop, or only {suite}.";

    private string Folder => Path.Combine(Root, suite);

    public static Recording Load(string suite)
    {
        var recording = new Recording(suite);
        foreach (string file in Directory.Exists(recording.Folder) ? Directory.GetFiles(recording.Folder, "*.txt") : [])
        {
            foreach (string section in $"\n{File.ReadAllText(file).ReplaceLineEndings("\n")}".Split($"\n{Title}").Skip(1))
            {
                string[] parts = section.Split('\n', 2);
                recording.Cases.Add(parts[0], (Path.GetFileNameWithoutExtension(file), parts[1]));
            }
        }

        return recording;
    }

    public Answers Read(string name)
    {
        Assert.True(Cases.TryGetValue(name, out var found), $"\"{name}\" is not recorded. {HowToRecord}");
        return AnswersText.Read(found.Text);
    }

    public void Add(string file, string name, Answers answers)
    {
        Cases.Add(name, (file, AnswersText.Write(answers)));

        // The text has no escapes, so make sure that no value looks like its syntax.
        Answers read = Read(name);
        var lost = answers.Variants.SelectMany(variant => AllowedDifferences.Compare(read[variant.Key], variant.Value));
        Assert.Empty(lost);
    }

    /// <summary>Replaces the folder.</summary>
    public void Save()
    {
        Array.ForEach(Directory.CreateDirectory(Folder).GetFiles(), static file => file.Delete());
        foreach (var file in Cases.GroupBy(static one => one.Value.File, static one => $"{Title}{one.Key}\n{one.Value.Text}"))
        {
            File.WriteAllText(Path.Combine(Folder, $"{file.Key}.txt"), string.Join('\n', file));
        }
    }
}
