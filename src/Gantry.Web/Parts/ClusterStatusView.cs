using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Web.Parts;

/// <summary>A component that shows the managers or backups of the cluster.</summary>
public abstract class ClusterStatusView : PolledView<ClusterStatus>
{
    protected override ApiRequest<ClusterStatus>? Request => Cluster.MaySeeNodes ? ClusterApi.GetStatus : null;
}
