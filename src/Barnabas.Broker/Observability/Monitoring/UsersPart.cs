using System.Security.Cryptography;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Monitoring;

/// <summary>Answers what <c>barnabas usage</c> and <c>barnabas apply</c> ask about users. Thread-safe.</summary>
internal sealed class UsersPart(NodeContext node, UserTraffic traffic, Func<MetadataImage> image) : NodePart
{
    public override IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) =>
        site.IsOfController ? [] : [new Usage(traffic), new Logins(node, image)];

    private static ValueTask<IResponse?> Respond(int tag, IMessage reply) =>
        new(new DescribeClusterResponse { UnknownTaggedFields = [ExtensionField.Of(tag, reply)] });

    private sealed class Usage(UserTraffic traffic) : TaggedQuery(ExtensionTags.Usage)
    {
        public override ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request) => Respond(
            Tag,
            context.Has(Right.DescribeCluster)
                ? new UsageReply { Users = [.. traffic.Read()] }
                : new UsageReply { ErrorCode = ErrorCode.ClusterAuthorizationFailed });
    }

    /// <summary>Confirms a password only to a caller who could also replace it, and reveals no stored key.</summary>
    private sealed class Logins(NodeContext node, Func<MetadataImage> image) : TaggedQuery(ExtensionTags.Logins)
    {
        /// <summary>The query's own fields are decoded outside the request's memory budget.</summary>
        private const int MaxQueryBytes = 64 * 1024;

        private readonly AuthorizerSettings? _authorizer = AuthorizerSettings.Of(node.Options.Configuration);
        private readonly string[] _nodeUsers = ListenerSasl.ScramUsersOf(node.Options);

        public override ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
        {
            var reply = new LoginReply
            {
                Principal = context.Connection.PrincipalText,
                IsSuperUser = context.Authorizer?.IsSuperUser(context.Connection) != false,
                Host = context.Connection.Host,
                AllowsWithoutAcl = _authorizer?.AllowsWithoutAcl == true,
            };

            if (ListenerSasl.HasPeers(node.Options.Configuration, image().Cluster) && context.Has(Right.DescribeCluster))
            {
                reply.NodeUsers = [.. _nodeUsers.Select(Describe)];
            }

            if (!context.Has(Right.AlterCluster))
            {
                reply.ErrorCode = ErrorCode.ClusterAuthorizationFailed;
            }
            else if (request.UnknownTaggedFields!.Exists(static tagged => tagged.Data.Length > MaxQueryBytes))
            {
                reply.ErrorCode = ErrorCode.InvalidRequest;
            }
            else
            {
                reply.Credentials = ExtensionField.Find<LoginQuery>(Tag, request.UnknownTaggedFields)!.Credentials.ConvertAll(Check);
            }

            return Respond(Tag, reply);
        }

        private LoginReply.NodeUser Describe(string user) =>
            new() { Name = user, IsSuperUser = _authorizer?.SuperUsers.Contains($"User:{user}") != false };

        private LoginReply.CheckedCredential Check(LoginQuery.AskedCredential asked) =>
            image().Scram.Credentials.TryGetValue((asked.Name, asked.Mechanism), out var stored)
                ? new LoginReply.CheckedCredential
                {
                    Salt = stored.Salt,
                    Iterations = stored.Iterations,
                    Matches = CryptographicOperations.FixedTimeEquals(stored.StoredKey.Span, asked.StoredKey.Span),
                }
                : new LoginReply.CheckedCredential();
    }
}
