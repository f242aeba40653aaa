#:project ../src/Barnabas.Client/Barnabas.Client.csproj

// Adds the ACLs that let a user read a topic in a group. The cluster needs an authorizer, and the caller the right to alter the cluster.
//     dotnet run samples/AllowConsumer.cs [localhost:9092] [test] [test-group] [User:alice] [key=value ...]
// The keys are those of a client's properties, such as security.protocol=SASL_SSL.

using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;

var properties = args.Skip(4).Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
properties["bootstrap.servers"] = args.ElementAtOrDefault(0) ?? "localhost:9092";
string topic = args.ElementAtOrDefault(1) ?? "test";
string group = args.ElementAtOrDefault(2) ?? "test-group";
string principal = args.ElementAtOrDefault(3) ?? "User:alice";

await using var admin = new AdminClient(AdminOptions.FromProperties(properties));

// The right to read includes the right to describe.
var outcomes = await admin.CreateAclsAsync(
[
    new AclBinding(AclResourceType.Topic, topic, principal, AclOperation.Read),
    new AclBinding(AclResourceType.Group, group, principal, AclOperation.Read),
]);
foreach (var (acl, outcome) in outcomes)
{
    Console.WriteLine(outcome.IsSuccess ? $"{principal} may read {acl.ResourceName}" : $"{acl.ResourceName}: {outcome.Error.Message}");
}
