using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Provisioning;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>The API routes for using a resource: its credentials, and deploys to a Swarm.</summary>
internal sealed class ResourceAccessRoutes(
    StateStore store,
    ResourceCredentialsCipher credentials,
    SwarmDeployHandler swarmDeploys,
    IdGenerator ids,
    TimeProvider time
) : IApiRoutes
{
    private const int KubernetesPort = 6443;

    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            ResourceApi.GetS3Credentials,
            "Returns the endpoint and the access key of an S3 store. The request is recorded as an event.",
            GetS3AccessAsync
        );
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            ResourceApi.GetKubeconfig,
            "Returns the kubeconfig of a K3s cluster's administrator. The request is recorded as an event.",
            GetKubeconfigAsync
        );
        routes.MapMutation(
            ResourceApi.DeployToSwarm,
            new RouteMetadata(AccessLevel.Admin, "Queues an operation that deploys a stack to a Swarm.")
            {
                NeedsCurrentState = true,
            },
            DeployAsync
        );
    }

    private async Task<S3AccessItem> GetS3AccessAsync(HttpContext http, CancellationToken ct)
    {
        var (resource, secrets) = await ReadAsync(http, ResourceKind.S3, ct);
        var options = resource.Spec.S3!;
        return new S3AccessItem(
            options.GetEndpoint(),
            S3StoreOptions.Region,
            options.Bucket,
            secrets.S3!.AccessKeyId,
            secrets.S3.SecretAccessKey
        );
    }

    // K3s writes the loopback address, and clients outside the cluster cannot reach the mesh.
    private async Task<KubeconfigItem> GetKubeconfigAsync(HttpContext http, CancellationToken ct)
    {
        var (resource, secrets) = await ReadAsync(http, ResourceKind.K3s, ct);
        var server = resource.FindPrimary() ?? resource.Members[0];
        var endpoint = NetworkSubnetCalculator.JoinHostPort(
            store.Current.Find(server.NodeId)?.Address ?? server.Address,
            KubernetesPort
        );
        return new KubeconfigItem(
            (secrets.Kubeconfig ?? "").Replace(
                $"https://127.0.0.1:{KubernetesPort}",
                $"https://{endpoint}",
                StringComparison.Ordinal
            )
        );
    }

    private async Task<(ProvisionedResource Resource, ResourceCredentials Secrets)> ReadAsync(
        HttpContext http,
        ResourceKind kind,
        CancellationToken ct
    )
    {
        var resource = store.Current.GetResource(kind, http.GetRouteText("resource"));
        if (resource.SealedCredentials is null)
            throw ApiProblemFactory.CreateNotFound(
                $"The {resource} has no credentials yet. {store.Current.ToItem(resource).Problem}".Trim()
            );

        var (secrets, actor) = (credentials.Open(resource), http.Caller.Actor);
        await store.UpdateAsync(
            tx =>
                tx.AddEvent(
                    actor.CreateEvent(
                        time.GetUtcNow(),
                        ResourceEventType.CredentialsRead,
                        $"{actor} read the credentials of {resource}."
                    )
                ),
            ct
        );
        return (resource, secrets);
    }

    private async Task<NodeOperationItem> DeployAsync(MutatingApiRequest<SwarmDeployRequest> request)
    {
        request.RejectPrecondition("A Swarm stack");
        var deploy = request.ReadBody();
        var item = await store.UpdateAsync(
            tx =>
            {
                var swarm = tx.State.GetResource(ResourceKind.Swarm, request.Http.GetRouteText("resource"));
                var operation = swarmDeploys.Enqueue(
                    new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids),
                    swarm,
                    deploy
                );
                return tx.State.ToItem(operation);
            },
            request.IsDryRun,
            request.Aborted
        );
        return item;
    }
}
