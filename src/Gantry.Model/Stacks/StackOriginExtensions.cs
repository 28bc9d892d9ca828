namespace Gantry.Model.Stacks;

/// <summary>Classifies the origins of stacks.</summary>
public static class StackOriginExtensions
{
    extension(StackOrigin origin)
    {
        /// <summary>Gantry generated the compose file, so commands may edit it.</summary>
        public bool IsGenerated => origin is StackOrigin.Service or StackOrigin.Task;
    }
}
