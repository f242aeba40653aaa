using Barnabas.Differential.Tests.Comparing;
using Barnabas.Differential.Tests.Nodes;
using Barnabas.Differential.Tests.Scenarios;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Conversations;

/// <summary>Plays conversations at each of their levels, to a node with settings under which groups can be seen to fill up and time out.</summary>
public abstract class ConversationSuite : Suite
{
    /// <summary>As many members as a group may have here.</summary>
    public const int MaxSize = 4;

    /// <summary>The conversations, by the file of the recording.</summary>
    private protected abstract (string File, Conversation[] Conversations)[] Files { get; }

    /// <summary>Members' timeouts are half as long, unless a conversation sets others.</summary>
    private protected virtual int LongestSessionMs => 60_000;

    private protected virtual (string Key, string Value)[] Settings =>
    [
        ("offsets.topic.num.partitions", "5"),
        ("group.max.size", $"{MaxSize}"),
        ("group.min.session.timeout.ms", "200"),
        ("group.max.session.timeout.ms", $"{LongestSessionMs}"),
    ];

    private protected override IEnumerable<(string File, string Name)> Cases => from file in Files from conversation in file.Conversations select (file.File, conversation.Name);

    private protected override async Task StartNodeAsync()
    {
        foreach (var (key, value) in Settings)
        {
            Node.Settings[key] = value;
            Requests.Add($"{key}={value}");
        }

        await Node.StartAsync();
        await using Peer peer = new(Node.Port);
        Actual[ApiListeners.Broker] = await Offers.AskAsync(peer);
    }

    private protected override async Task<Answers> PlayAsync(string name)
    {
        Conversation conversation = Files.SelectMany(static file => file.Conversations).Single(one => one.Name == name);
        var answers = new Answers();
        for (int level = conversation.Lowest; level <= conversation.Highest; level++)
        {
            var (transcript, requests) = await PlayAsync(conversation, level);
            answers[new(level)] = transcript.Lines;
            Requests.Add(requests);
        }

        return answers;
    }

    /// <summary>Returns the answers and the hash of the requests. Several conversations may be played at once.</summary>
    private protected async Task<(Transcript Transcript, string Requests)> PlayAsync(Conversation conversation, int level)
    {
        await using Stage stage = new(Node.Port, $"{Scenario.Plain(conversation.Name)}-{level}", level, Expected[ApiListeners.Broker]) { LongestSessionMs = LongestSessionMs };
        await stage.AwaitCoordinatorAsync();
        await conversation.Play(stage);
        return (stage.Write(), stage.Requests.Take());
    }
}
