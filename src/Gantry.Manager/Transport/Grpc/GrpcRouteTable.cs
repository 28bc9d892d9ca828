using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Secrets;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>The REST route behind each method of <c>control.proto</c>. See decision 0046.</summary>
internal static class GrpcRouteTable
{
    /// <summary>By method name. The first field of the request message fills the placeholder.</summary>
    public static IReadOnlyDictionary<string, IApiRoute> Routes { get; } =
        new Dictionary<string, IApiRoute>
        {
            ["GetCluster"] = ClusterApi.Get,
            ["GetClusterStatus"] = ClusterApi.GetStatus,
            ["ListEvents"] = EventApi.List,
            ["WatchEvents"] = EventApi.List,
            ["ListNodes"] = NodeApi.List,
            ["WatchNodes"] = NodeApi.List,
            ["GetNode"] = NodeApi.Get,
            ["UpdateNode"] = NodeApi.Update,
            ["DeleteNode"] = NodeApi.Remove,
            ["ListJoinTokens"] = NodeApi.ListJoinTokens,
            ["CreateJoinToken"] = NodeApi.CreateJoinToken,
            ["DeleteJoinToken"] = NodeApi.RevokeJoinToken,
            ["ListStacks"] = StackApi.List,
            ["WatchStacks"] = StackApi.List,
            ["GetStack"] = StackApi.Get,
            ["DeployStack"] = StackApi.Deploy,
            ["StopStack"] = StackApi.Stop,
            ["StartStack"] = StackApi.Start,
            ["RollBackStack"] = StackApi.RollBack,
            ["DeleteStack"] = StackApi.Remove,
            ["StreamStackLogs"] = StackApi.ReadLogs,
            ["ListDeployments"] = DeploymentApi.List,
            ["WatchDeployments"] = DeploymentApi.List,
            ["GetDeployment"] = DeploymentApi.Get,
            ["ListServices"] = ServiceApi.List,
            ["WatchServices"] = ServiceApi.List,
            ["GetService"] = ServiceApi.Get,
            ["ScaleService"] = ServiceApi.Scale,
            ["UpdateService"] = ServiceApi.Update,
            ["RestartService"] = ServiceApi.Restart,
            ["RollBackService"] = ServiceApi.RollBack,
            ["DeleteService"] = ServiceApi.Remove,
            ["StreamServiceLogs"] = ServiceApi.ReadLogs,
            ["ListTasks"] = TaskApi.List,
            ["WatchTasks"] = TaskApi.List,
            ["GetTask"] = TaskApi.Get,
            ["RunTask"] = TaskApi.Run,
            ["StopTask"] = TaskApi.Stop,
            ["DeleteTask"] = TaskApi.Remove,
            ["StreamTaskLogs"] = TaskApi.ReadLogs,
            ["ListSecrets"] = SecretApi.List(SecretKind.Secret),
            ["GetSecret"] = SecretApi.Get(SecretKind.Secret),
            ["PutSecret"] = SecretApi.Put(SecretKind.Secret),
            ["DeleteSecret"] = SecretApi.Remove(SecretKind.Secret),
            ["ListVolumes"] = VolumeApi.List,
            ["GetVolume"] = VolumeApi.Get,
            ["CreateVolume"] = VolumeApi.Create,
            ["DeleteVolume"] = VolumeApi.Remove,
            ["ListNetworks"] = NetworkApi.List,
            ["GetNetwork"] = NetworkApi.Get,
            ["CreateNetwork"] = NetworkApi.Create,
            ["DeleteNetwork"] = NetworkApi.Remove,
            ["ListIngressRoutes"] = IngressApi.ListRoutes,
            ["CreateIngressRoute"] = IngressApi.CreateRoute,
            ["UpdateIngressRoute"] = IngressApi.UpdateRoute,
            ["DeleteIngressRoute"] = IngressApi.RemoveRoute,
            ["PauseIngress"] = IngressApi.Pause,
            ["ResumeIngress"] = IngressApi.Resume,
            ["ListCertificates"] = IngressApi.ListCertificates,
            ["GetCertificate"] = IngressApi.GetCertificate,
            ["PutCertificate"] = IngressApi.PutCertificate,
            ["DeleteCertificate"] = IngressApi.RemoveCertificate,
        };
}
