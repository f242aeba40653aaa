using Barnabas.Differential.Tests.Nodes;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Comparing;

/// <summary>
/// Cases that share a node and a <see cref="Recording"/>. As the fixture of a test class, a suite plays them to an embedded node and compares the answers with the
/// recorded ones; the recorder plays them to Apache Kafka. No case may depend on the cases before it. Plays one case at a time.
/// </summary>
/// <param name="apacheVersion">The release of Apache Kafka that is recorded.</param>
public abstract class Suite(string apacheVersion = "4.3") : IAsyncLifetime
{
    private const string OffersCase = "Offered versions";
    private const int Shown = 40;

    private Node? _node;
    private Recording? _recording;
    private string _setup = "";

    internal string Name => GetType().Name;

    internal string ApacheVersion => apacheVersion;

    /// <summary>What Apache Kafka offers. These are the versions in which the cases are played.</summary>
    internal Dictionary<ApiListeners, Offers> Expected { get; private set; } = [];

    /// <summary>What the running node offers.</summary>
    internal Dictionary<ApiListeners, Offers> Actual { get; } = [];

    /// <summary>The names that the recording must have.</summary>
    internal IEnumerable<string> RecordedNames => Cases.Select(static one => one.Name).Append(OffersCase);

    internal Recording Recording => _recording ??= Recording.Load(Name);

    /// <summary>Each case, with the file of the recording that it belongs in.</summary>
    private protected abstract IEnumerable<(string File, string Name)> Cases { get; }

    private protected Node Node => _node ?? throw new InvalidOperationException("The suite has not started.");

    private protected RequestDigest Requests { get; } = new();

    /// <summary>Whether a case reads the node's data directory.</summary>
    private protected virtual bool NeedsFiles => false;

    public async ValueTask InitializeAsync()
    {
        Expected = Recording.Read(OffersCase).Variants.ToDictionary(static one => Enum.Parse<ApiListeners>(one.Key.Label), static one => Offers.Parse(one.Value));
        await StartAsync(new EmbeddedNode(NeedsFiles) { Release = apacheVersion == "4.4" ? "4.4" : "4.3" });
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_node is not null)
        {
            await _node.DisposeAsync();
        }
    }

    /// <summary>Starts Apache Kafka's node, which the suite owns from here on, and plays every case to it.</summary>
    internal async Task<Recording> RecordAsync(Node apache)
    {
        await StartAsync(apache);
        Expected = Actual;
        var recording = new Recording(Name);
        var offers = new Answers { Requests = _setup };
        foreach (var (listener, offered) in Actual)
        {
            offers[new(0, $"{listener}")] = offered.ToLines();
        }

        recording.Add("Offers", OffersCase, offers);
        foreach (var (file, name) in Cases)
        {
            recording.Add(file, name, await AnswersAsync(name));
        }

        return recording;
    }

    /// <summary>Plays a case, and returns where the answers differ from the recorded ones beyond what is allowed.</summary>
    internal async Task<List<(Variant Variant, string What)>> CompareAsync(string name)
    {
        Answers expected = Recording.Read(name);
        Answers actual = await AnswersAsync(name);
        List<(Variant, string)> differences =
        [
            .. from variant in actual.Variants.Keys.Union(expected.Variants.Keys)
               from what in AllowedDifferences.Compare(expected[variant], actual[variant], isOlder: apacheVersion == "3.9")
               select (variant, what),
        ];
        if (expected.Requests != actual.Requests)
        {
            Assert.Fail($"\"{name}\" does not send the requests that were recorded, unless a wrong answer led it astray. {Recording.HowToRecord}\n{Describe(differences)}");
        }

        return differences;
    }

    internal async Task AssertSameAsync(string name)
    {
        var differences = await CompareAsync(name);
        Assert.True(differences.Count == 0, Describe(differences));
    }

    /// <summary>Configures and starts <see cref="Node"/>, and fills <see cref="Actual"/>.</summary>
    private protected abstract Task StartNodeAsync();

    /// <summary>Plays a case in all its variants, and adds its requests to <see cref="Requests"/>.</summary>
    private protected abstract Task<Answers> PlayAsync(string name);

    private static string Describe(List<(Variant Variant, string What)> differences)
    {
        var report = differences.GroupBy(static one => one.What, static one => one.Variant).Select(static same => $"{same.Key} (in {string.Join(", ", same.Take(3))})");
        return $"{differences.Count} differences (Apache Kafka / Barnabas):\n{string.Join('\n', report.Take(Shown))}";
    }

    private async Task StartAsync(Node node)
    {
        _node = node;
        await StartNodeAsync();
        _setup = Requests.Take();
    }

    private async Task<Answers> AnswersAsync(string name)
    {
        // A case that failed halfway has left its requests behind.
        Requests.Take();

        // What the node was prepared with, such as the accounts' ACLs, is part of every case.
        Requests.Add(_setup);
        Answers answers = await PlayAsync(name);
        answers.Requests = Requests.Take();
        return answers;
    }
}
