using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Metadata.Control.Placement;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Replicas;

/// <summary>Proposes how to spread topics over brokers, using the same placement as for new topics. Owned by one run.</summary>
internal sealed class ReassignmentProposal(Invocation run, AdminClient admin)
{
    public async Task<int> ShowAsync(string[] topics, int[] brokers, bool usesRacks)
    {
        var described = (await admin.DescribeTopicsAsync(topics, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        var nodes = (await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false)).Nodes.Where(node => brokers.Contains(node.Id)).ToArray();
        if (usesRacks && nodes.Any(static node => node.Rack is null) && nodes.Any(static node => node.Rack is not null))
        {
            throw new ToolException("Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment without rack information.");
        }

        Dictionary<TopicPartition, ImmutableArray<int>> present = [];
        Dictionary<TopicPartition, ImmutableArray<int>> proposed = [];
        var placer = new StripedReplicaPlacer(run.Context.Random);
        foreach (var topic in topics.Select(topic => described[topic]))
        {
            foreach (var partition in topic.Partitions)
            {
                present[new(topic.Name, partition.Partition)] = [.. partition.Replicas.Select(static replica => replica.Id)];
            }

            var usable = nodes.Select(node => new UsableBroker(node.Id, usesRacks ? node.Rack : null, false));
            var (placed, error) = placer.Place(usable, topic.Partitions.Length, (short)topic.Partitions[0].Replicas.Length);
            if (error is not null)
            {
                throw new ToolException($"{topic.Name} cannot be placed on these brokers: {error}");
            }

            foreach (var (partition, replicas) in topic.Partitions.Zip(placed))
            {
                proposed[new(topic.Name, partition.Partition)] = [.. replicas];
            }
        }

        var listing = new Listing("Proposed moves", "Topic", "Partition", "Replicas", "Proposed Replicas");
        foreach (var (partition, replicas) in present)
        {
            listing.Add(partition.Topic, partition.Partition, replicas, proposed[partition]);
        }

        var paths = await DirectoryMoves.PathsAsync(admin, present, run.Cancellation).ConfigureAwait(false);
        run.Results.Show(listing, writer =>
        {
            writer.WriteLines("Current partition replica assignment", ReassignmentJson.Text(present, paths), "");
            writer.WriteLines("Proposed partition reassignment configuration", ReassignmentJson.Text(proposed));
        });
        return 0;
    }
}
