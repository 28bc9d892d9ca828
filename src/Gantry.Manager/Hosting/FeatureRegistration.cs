using Gantry.Manager.Changes;
using Gantry.Manager.Features.Audit;
using Gantry.Manager.Features.Autoscaling;
using Gantry.Manager.Features.Backups;
using Gantry.Manager.Features.Cluster;
using Gantry.Manager.Features.Conditions;
using Gantry.Manager.Features.Deployments;
using Gantry.Manager.Features.Events;
using Gantry.Manager.Features.Images;
using Gantry.Manager.Features.Imports;
using Gantry.Manager.Features.Ingress;
using Gantry.Manager.Features.Jobs;
using Gantry.Manager.Features.Managers;
using Gantry.Manager.Features.Masking;
using Gantry.Manager.Features.MonitorStackHealth;
using Gantry.Manager.Features.Networks;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Features.Nodes;
using Gantry.Manager.Features.Notifications;
using Gantry.Manager.Features.ProjectFiles;
using Gantry.Manager.Features.Provisioning;
using Gantry.Manager.Features.RegistryApi;
using Gantry.Manager.Features.RegistryLogins;
using Gantry.Manager.Features.Requests;
using Gantry.Manager.Features.RestoreReview;
using Gantry.Manager.Features.S3;
using Gantry.Manager.Features.Secrets;
using Gantry.Manager.Features.Services;
using Gantry.Manager.Features.SingleSignOn;
using Gantry.Manager.Features.Sources;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Features.Standalone;
using Gantry.Manager.Features.Standbys;
using Gantry.Manager.Features.Status;
using Gantry.Manager.Features.Tasks;
using Gantry.Manager.Features.Telemetry;
using Gantry.Manager.Features.Upgrades;
using Gantry.Manager.Features.Users;
using Gantry.Manager.Features.Volumes;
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
