using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Audit;
using Gantry.Manager.Features.Access.Masking;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Apps.Autoscaling;
using Gantry.Manager.Features.Apps.Deployments;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Apps.Networks;
using Gantry.Manager.Features.Apps.Requests;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Apps.Standalone;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Manager.Features.Cluster.Administration;
using Gantry.Manager.Features.Cluster.Imports;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Features.Cluster.Provisioning;
using Gantry.Manager.Features.Cluster.Upgrades;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Manager.Features.Data.RestoreReview;
using Gantry.Manager.Features.Data.S3;
using Gantry.Manager.Features.Data.Standbys;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.RegistryApi;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Manager.Features.Delivery.Sources;
using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Manager.Features.Observe.MonitorStackHealth;
using Gantry.Manager.Features.Observe.Notifications;
using Gantry.Manager.Features.Observe.Status;
using Gantry.Manager.Features.Observe.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Hosting;

/// <summary>The list of all features: one line for each folder in <c>Features</c>.</summary>
internal static class FeatureRegistration
{
    public static IServiceCollection AddFeatures(this IServiceCollection services) =>
        services
            .AddSingleton<ControlOperationExecutor>()
            .AddAudit()
            .AddAutoscaling()
            .AddBackups()
            .AddStandbys()
            .AddCluster()
            .AddConditions()
            .AddStatus()
            .AddDeployments()
            .AddDistribution()
            .AddEvents()
            .AddImages()
            .AddImports()
            .AddIngress()
            .AddJobs()
            .AddManagers()
            .AddMasking()
            .AddMonitoring()
            .AddNetworks()
            .AddNodeOperations()
            .AddNodes()
            .AddNotifications()
            .AddProjectFiles()
            .AddRequests()
            .AddProvisioning()
            .AddRegistries()
            .AddRestore()
            .AddS3()
            .AddSecrets()
            .AddServices()
            .AddSingleSignOn()
            .AddSources()
            .AddStacks()
            .AddStandalone()
            .AddTasks()
            .AddTelemetry()
            .AddUpgrades()
            .AddUsers()
            .AddVolumes();
}
