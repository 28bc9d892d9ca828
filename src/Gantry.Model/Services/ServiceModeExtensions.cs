namespace Gantry.Model.Services;

/// <summary>Classifies service modes.</summary>
public static class ServiceModeExtensions
{
    extension(ServiceMode mode)
    {
        /// <summary>Its tasks run to completion, see <see cref="Jobs.JobRun"/>.</summary>
        public bool IsJob => mode is ServiceMode.ReplicatedJob or ServiceMode.GlobalJob;

        /// <summary>One task on every node that fits.</summary>
        public bool IsGlobal => mode is ServiceMode.Global or ServiceMode.GlobalJob;
    }
}
